# `rehearse` gives faults only to a cluster that has its mark: a certain namespace whose description names one of its
# servers. Changing the mark needs the management token, which a new cluster does not have. So scripts/bootstrap-acl.sh
# runs `mark_command` after the first apply, Terraform whenever `allow_faults` changes later, and scripts/roll.sh for
# each new server.

locals {
  fault_mark = "rehearse-faults-${var.nomad_region}"

  set_mark    = <<-EOT
    servers="$(nomad server members -t '{{range .}}{{if and (eq .Tags.region "${var.nomad_region}") (eq .Status "alive")}} {{printf "%.8s" .Tags.id}}{{end}}{{end}}')" || exit 1
    nomad namespace apply -description "servers$servers" ${local.fault_mark}
  EOT
  remove_mark = <<-EOT
    namespaces="$(nomad namespace list -t '{{range .}} {{.Name}} {{end}}')" || exit 1
    case "$namespaces" in *" ${local.fault_mark} "*) nomad namespace delete ${local.fault_mark} ;; esac
  EOT

  # Without a valid token, `namespace list` would succeed and hide the mark. `acl token list` fails.
  mark_command = <<-EOT
    export NOMAD_REGION=${var.nomad_region}
    if ! nomad acl token list > /dev/null; then
      echo "error: the mark for faults has not changed: that needs a running cluster, and its bootstrap token" >&2
      exit 1
    fi
    ${var.allow_faults ? local.set_mark : local.remove_mark}
  EOT
}

resource "terraform_data" "first_apply" {
  input = plantimestamp()

  lifecycle {
    ignore_changes = [input]
  }

  depends_on = [aws_instance.server, aws_lb_listener.api, aws_lb_target_group_attachment.server, aws_vpc_security_group_ingress_rule.operator]
}

# If the command fails, so does the apply, and the next one runs it again.
resource "terraform_data" "fault_mark" {
  triggers_replace = var.allow_faults

  provisioner "local-exec" {
    quiet = true
    command = (
      terraform_data.first_apply.input == plantimestamp()
      ? "echo 'allow_faults takes effect when you run the script that bootstraps the ACLs'"
      : "${local.environment}${local.mark_command}"
    )
  }
}
