# These stop a plan that would take away a majority of the servers.

locals {
  fixed = {
    name         = var.name
    aws_region   = var.aws_region
    nomad_region = var.nomad_region
    zones        = tostring(var.zones)
    vpc_cidr     = local.own_vpc ? var.vpc_cidr : ""
    existing_vpc = jsonencode(var.existing_vpc)
  }
}

# Remembers the values of the first apply.
resource "terraform_data" "fixed" {
  input = local.fixed

  lifecycle {
    ignore_changes = [input]

    postcondition {
      condition     = self.input == local.fixed
      error_message = "Changing ${join(", ", [for key, value in local.fixed : key if self.input[key] != value])} would replace or cut off running servers. Create a new cluster, and restore a snapshot there. To do it all the same, add -replace=terraform_data.fixed."
    }
  }
}

data "aws_instances" "servers" {
  instance_tags = { (local.join_tag.key) = local.join_tag.value }

  lifecycle {
    postcondition {
      condition     = 2 * var.server_count > length(self.ids)
      error_message = "${length(self.ids)} servers run, and ${var.server_count} of them are no majority. Remove at most two at a time, and keep three."
    }
  }
}
