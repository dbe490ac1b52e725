# A machine with a certificate of another CA cannot join the running agents. So the state remembers the cluster's CA, and
# a plan with another one stops.

locals {
  # Blanks are left out, because a copy of the file may have other line ends.
  ca_fingerprint = fileexists(local.ca_file) ? sha256(replace(file(local.ca_file), "/\\s/", "")) : null

  ca_is_unrecorded = terraform_data.ca_recorded.input == plantimestamp()
}

resource "terraform_data" "ca_recorded" {
  input = plantimestamp()

  lifecycle {
    ignore_changes = [input]
  }
}

# If the servers are older than the record, the CA is the one that they have got, whatever this checkout has.
data "aws_ssm_parameter" "ca" {
  count = local.ca_is_unrecorded && length(data.aws_instances.servers.ids) > 0 ? 1 : 0

  name = "${local.secrets_path}/server/ca"
}

resource "terraform_data" "ca" {
  input = (
    length(data.aws_ssm_parameter.ca) > 0
    ? nonsensitive(sha256(replace(data.aws_ssm_parameter.ca[0].value, "/\\s/", "")))
    : local.ca_fingerprint
  )

  lifecycle {
    ignore_changes = [input]

    postcondition {
      condition     = local.ca_fingerprint == null || local.ca_fingerprint == self.input
      error_message = "${local.ca_file} is another CA than the cluster's, so new machines could not join. Get the cluster's files from whoever created it, or move this folder away. To replace all secrets of the cluster, follow README.md, and add -replace=terraform_data.ca."
    }
  }
}
