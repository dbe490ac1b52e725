# The servers save snapshots with a token of their own. Only a running cluster can create it, so Terraform creates the
# parameter without it, and scripts/bootstrap-acl.sh stores it there. The parameter does not depend on the token's file,
# which not every checkout has.

locals {
  snapshot_token_file      = "${local.pki}/snapshot.token"
  snapshot_token_parameter = "${local.secrets_path}/server/snapshot-token"
}

resource "terraform_data" "first_snapshot_key" {
  count = var.snapshots == null ? 0 : 1

  input = { kms_key_id = coalesce(var.kms_key_id, "own") }

  lifecycle {
    ignore_changes = [input]
  }
}

resource "aws_ssm_parameter" "snapshot_token" {
  count = var.snapshots == null ? 0 : 1

  name             = local.snapshot_token_parameter
  description      = fileexists(local.snapshot_token_file) ? local.with_value : local.without_value
  type             = "SecureString"
  key_id           = local.secrets_key
  value_wo         = fileexists(local.snapshot_token_file) ? file(local.snapshot_token_file) : local.without_value
  value_wo_version = 1

  lifecycle {
    ignore_changes       = [description, value_wo_version]
    replace_triggered_by = [terraform_data.pki_version.input.key]

    postcondition {
      condition     = self.description != local.without_value || terraform_data.first_snapshot_key[0].input.kms_key_id == coalesce(var.kms_key_id, "own")
      error_message = "Another kms_key_id stores the token for snapshots again, but ${local.snapshot_token_file} does not exist. Copy it there, or run scripts/bootstrap-acl.sh, which creates a new one."
    }
  }
}

check "snapshots_have_a_token" {
  assert {
    condition     = alltrue([for token in aws_ssm_parameter.snapshot_token : token.description != local.without_value])
    error_message = "No snapshots are saved yet. Run scripts/bootstrap-acl.sh."
  }
}
