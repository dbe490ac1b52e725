# Servers and clients have different roles. Servers can read only the servers' secrets, and clients only the clients'.
# Both can list all instances, because AWS has no narrower permission for discovery. Session Manager reaches both.

data "aws_caller_identity" "current" {}
data "aws_partition" "current" {}

data "aws_iam_policy_document" "assume" {
  statement {
    actions = ["sts:AssumeRole"]
    principals {
      type        = "Service"
      identifiers = ["ec2.amazonaws.com"]
    }
  }
}

data "aws_iam_policy_document" "agent" {
  for_each = toset(["server", "client"])

  statement {
    sid       = "FindServers"
    actions   = ["ec2:DescribeInstances"]
    resources = ["*"]
  }
  statement {
    sid     = "ReadOwnSecrets"
    actions = ["ssm:GetParameter"]
    resources = [
      "arn:${data.aws_partition.current.partition}:ssm:${var.aws_region}:${data.aws_caller_identity.current.account_id}:parameter${local.secrets_path}/${each.key}/*",
    ]
  }
  # Session Manager's policy, below, allows reading all parameters of the account.
  statement {
    sid     = "ReadNoOtherSecrets"
    effect  = "Deny"
    actions = ["ssm:GetParameter*"]
    not_resources = [
      "arn:${data.aws_partition.current.partition}:ssm:${var.aws_region}:${data.aws_caller_identity.current.account_id}:parameter${local.secrets_path}/${each.key}/*",
    ]
  }
  dynamic "statement" {
    for_each = each.key == "server" && var.snapshots != null ? [var.snapshots.bucket] : []
    content {
      sid       = "SaveSnapshots"
      actions   = ["s3:PutObject", "s3:AbortMultipartUpload"]
      resources = ["arn:${data.aws_partition.current.partition}:s3:::${statement.value}/${var.name}/*"]
    }
  }
  statement {
    sid       = "DecryptOwnSecrets"
    actions   = ["kms:Decrypt"]
    resources = [local.secrets_key]

    # The key also encrypts the other role's secrets, and perhaps the disks and other data of the account.
    condition {
      test     = "StringLike"
      variable = "kms:EncryptionContext:PARAMETER_ARN"
      values = [
        "arn:${data.aws_partition.current.partition}:ssm:${var.aws_region}:${data.aws_caller_identity.current.account_id}:parameter${local.secrets_path}/${each.key}/*",
      ]
    }
  }
}

resource "aws_iam_role" "agent" {
  for_each = toset(["server", "client"])

  name               = "${var.name}-nomad-${each.key}"
  description        = "Nomad ${each.key} of cluster ${var.name}"
  assume_role_policy = data.aws_iam_policy_document.assume.json
}

resource "aws_iam_role_policy" "agent" {
  for_each = aws_iam_role.agent

  name   = "nomad-${each.key}"
  role   = each.value.id
  policy = data.aws_iam_policy_document.agent[each.key].json
}

resource "aws_iam_role_policy_attachment" "session_manager" {
  for_each = aws_iam_role.agent

  role       = each.value.name
  policy_arn = "arn:${data.aws_partition.current.partition}:iam::aws:policy/AmazonSSMManagedInstanceCore"
}

resource "aws_iam_role_policy_attachment" "added" {
  for_each = merge([
    for roles, arns in var.iam_policies : { for arn in arns : "${roles} ${arn}" => { role = trimsuffix(roles, "s"), arn = arn } }
  ]...)

  role       = aws_iam_role.agent[each.value.role].name
  policy_arn = each.value.arn
}

resource "aws_iam_instance_profile" "agent" {
  for_each = aws_iam_role.agent

  name = "${var.name}-nomad-${each.key}"
  role = each.value.name
}
