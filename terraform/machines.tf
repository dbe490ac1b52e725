# Amazon Linux 2023 contains the AWS CLI, Session Manager's agent and cloud-init.
data "aws_ssm_parameter" "image" {
  name = "/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-${var.architecture == "arm64" ? "arm64" : "x86_64"}"
}

# Terraform ignores the changes that stop or replace a machine (`ignore_changes`), because it would do that to all
# servers at once. Use scripts/roll.sh, which replaces one agent at a time and waits until the cluster is healthy.

resource "aws_instance" "server" {
  for_each = local.servers

  ami                         = data.aws_ssm_parameter.image.insecure_value
  instance_type               = local.instance_types.server
  subnet_id                   = local.own_vpc ? aws_subnet.zone[each.value.zone].id : var.existing_vpc.subnet_ids[each.value.zone]
  associate_public_ip_address = true
  vpc_security_group_ids      = [aws_security_group.agent["server"].id]
  iam_instance_profile        = aws_iam_instance_profile.agent["server"].name
  user_data                   = local.user_data[each.key]

  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  root_block_device {
    volume_type = "gp3"
    volume_size = var.server_disk_gib
    encrypted   = true
    kms_key_id  = var.kms_key_id

    # A server that is terminated by mistake keeps its data. disks.tf finds the disk by its tags.
    delete_on_termination = false
    tags                  = { Name = "${var.name}-${each.key}", "rehearse-role" = "server" }
  }

  tags = {
    Name                 = "${var.name}-${each.key}"
    "rehearse-role"      = "server"
    "rehearse-agent"     = each.key
    (local.join_tag.key) = local.join_tag.value
  }

  # Runs only if Terraform itself ends the machine, and makes the disk end with it. It cannot read variables, so it takes
  # the region from the ARN.
  provisioner "local-exec" {
    when    = destroy
    quiet   = true
    command = <<-EOT
      aws ec2 modify-instance-attribute --region ${split(":", self.arn)[3]} --instance-id ${self.id} \
        --block-device-mappings 'DeviceName=${self.root_block_device[0].device_name},Ebs={DeleteOnTermination=true}' ||
        echo "warning: the disk is kept. To delete it: aws ec2 delete-volume --region ${split(":", self.arn)[3]} --volume-id ${self.root_block_device[0].volume_id}"
    EOT
  }

  lifecycle {
    ignore_changes = [ami, user_data, instance_type, associate_public_ip_address, root_block_device[0].kms_key_id]

    precondition {
      condition     = length(local.user_data[each.key]) <= 16384
      error_message = "AWS allows at most 16 KiB of user data. Shorten `agent_settings`."
    }
  }

  depends_on = [
    data.aws_instances.servers, # so that -target does not skip the guard
    terraform_data.kept_disks,

    # The first boot needs these.
    aws_iam_role_policy.agent,
    aws_iam_role_policy_attachment.added,
    aws_route.internet,
    aws_route_table_association.zone,
    aws_ssm_parameter.secret,
    aws_vpc_security_group_egress_rule.server,
    aws_vpc_security_group_egress_rule.server_https,
    aws_vpc_security_group_ingress_rule.agent,
  ]
}

resource "aws_instance" "client" {
  for_each = local.clients

  ami                         = data.aws_ssm_parameter.image.insecure_value
  instance_type               = local.instance_types.client
  subnet_id                   = local.own_vpc ? aws_subnet.zone[each.value.zone].id : var.existing_vpc.subnet_ids[each.value.zone]
  associate_public_ip_address = true
  vpc_security_group_ids      = [aws_security_group.agent["client"].id]
  iam_instance_profile        = aws_iam_instance_profile.agent["client"].name
  user_data                   = local.user_data[each.key]

  metadata_options {
    http_endpoint               = "enabled"
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  root_block_device {
    volume_type = "gp3"
    volume_size = var.client_disk_gib
    encrypted   = true
    kms_key_id  = var.kms_key_id
  }

  tags = {
    Name             = "${var.name}-${each.key}"
    "rehearse-role"  = "client"
    "rehearse-agent" = each.key
  }

  lifecycle {
    ignore_changes = [ami, user_data, instance_type, associate_public_ip_address, root_block_device[0].kms_key_id]

    precondition {
      condition     = length(local.user_data[each.key]) <= 16384
      error_message = "AWS allows at most 16 KiB of user data. Shorten `agent_settings`."
    }
  }

  depends_on = [
    data.aws_instances.surplus_clients, # so that -target does not skip the guard

    # The first boot needs these.
    aws_iam_role_policy.agent,
    aws_iam_role_policy_attachment.added,
    aws_route.internet,
    aws_route_table_association.zone,
    aws_ssm_parameter.secret,
    aws_vpc_security_group_egress_rule.client,
    aws_vpc_security_group_ingress_rule.agent,
  ]
}

check "one_zone_may_fail" {
  assert {
    condition     = var.server_count < 3 || ceil(var.server_count / var.zones) < ceil((var.server_count + 1) / 2)
    error_message = "One zone has a majority of the servers. If it fails, the cluster has no leader. Use 3 zones."
  }
}
