# Certificates, keys, the gossip key and the licence are stored in Parameter Store, one parameter each. The role of a
# machine can read only those that it needs. They are set with write-only arguments, so Terraform's plan and state and
# the user data do not contain them. The key of the certificate authority stays on the operator's machine.

locals {
  pki          = coalesce(var.pki_dir, "${path.module}/pki")
  secrets_path = "/rehearse/${var.name}"

  ca_file = "${local.pki}/ca/nomad-agent-ca.pem"

  # The descriptions of a parameter that has got its value, and of one whose file was missing.
  with_value    = "Nomad cluster ${var.name}"
  without_value = "no value yet"

  # Parameter (below `secrets_path`) => file on the operator's machine.
  server_secrets = merge(
    {
      "server/ca"     = local.ca_file
      "server/cert"   = "${local.pki}/servers/${var.nomad_region}-server-nomad.pem"
      "server/key"    = "${local.pki}/servers/${var.nomad_region}-server-nomad-key.pem"
      "server/gossip" = "${local.pki}/gossip.key"
    },
    var.nomad_license_file == null ? {} : { "server/license" = var.nomad_license_file },
  )
  client_secrets = {
    "client/ca"   = local.ca_file
    "client/cert" = "${local.pki}/clients/${var.nomad_region}-client-nomad.pem"
    "client/key"  = "${local.pki}/clients/${var.nomad_region}-client-nomad-key.pem"
  }

  # Parameter => file on the AWS machine. The gossip key is not here: the boot script writes it into gossip.hcl.
  server_files = merge(
    {
      "server/ca"   = "/etc/nomad.d/tls/ca.pem"
      "server/cert" = "/etc/nomad.d/tls/agent.pem"
      "server/key"  = "/etc/nomad.d/tls/agent-key.pem"
    },
    var.nomad_license_file == null ? {} : { "server/license" = "/etc/nomad.d/license.hclic" },
  )
  client_files = {
    "client/ca"   = "/etc/nomad.d/tls/ca.pem"
    "client/cert" = "/etc/nomad.d/tls/agent.pem"
    "client/key"  = "/etc/nomad.d/tls/agent-key.pem"
  }
}

resource "terraform_data" "pki_version" {
  input = { version = var.pki_version, key = local.secrets_key }
}

# Only a plan that creates or replaces a parameter needs its file. Only such a plan takes the description from here, so
# the postcondition stops it before anything has changed, and lets all others pass.
resource "aws_ssm_parameter" "secret" {
  for_each = merge(local.server_secrets, local.client_secrets)

  name        = "${local.secrets_path}/${each.key}"
  description = fileexists(each.value) ? local.with_value : local.without_value
  type        = "SecureString"
  key_id      = local.secrets_key
  # With an empty value, the provider would keep the parameter's value in the state.
  value_wo         = fileexists(each.value) ? file(each.value) : local.without_value
  value_wo_version = var.pki_version

  lifecycle {
    ignore_changes = [description]

    # When the provider overwrites a parameter, it leaves out an unchanged key. AWS may then use its default key.
    replace_triggered_by = [terraform_data.pki_version, terraform_data.ca]

    postcondition {
      condition = self.description != local.without_value
      error_message = "This plan stores ${each.value}, which does not exist. ${
        length(data.aws_instances.servers.ids) > 0
        ? "Apply it where the cluster's keys are, or use the pki_version and kms_key_id of the last apply."
        : "Create the certificates first: rehearse pki create --dir ${local.quoted.pki}"
      }"
    }
  }
}
