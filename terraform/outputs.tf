# `rehearse run --target aws --attach FILE` reads these outputs. The first seven have the same names as in Nomad's own
# end-to-end tests.

locals {
  environment = <<-EOT
    export NOMAD_ADDR=https://${var.load_balancer ? aws_lb.api[0].dns_name : aws_instance.server["server-1"].public_ip}:4646
    export NOMAD_TLS_SERVER_NAME=server.${var.nomad_region}.nomad
    export NOMAD_CACERT=${local.quoted.ca}
    export NOMAD_CLIENT_CERT=${local.quoted.cert}
    export NOMAD_CLIENT_KEY=${local.quoted.key}
    export NOMAD_TOKEN="$(cat ${local.quoted.token})"
  EOT

  paths = {
    pki            = abspath(local.pki)
    ca             = abspath(local.ca_file)
    cert           = abspath("${local.pki}/cli/${var.nomad_region}-cli-nomad.pem")
    key            = abspath("${local.pki}/cli/${var.nomad_region}-cli-nomad-key.pem")
    token          = abspath("${local.pki}/bootstrap.token")
    snapshot_token = abspath(local.snapshot_token_file)
  }
  # Each path as one word of a shell.
  quoted = { for name, path in local.paths : name => "'${replace(path, "'", "'\\''")}'" }

  # A machine keeps the user data of its first boot until scripts/roll.sh replaces it, whatever the variables say now.
  agents = {
    for name, machine in merge(aws_instance.server, aws_instance.client) : name => {
      role          = contains(keys(local.servers), name) ? "server" : "client"
      instance_id   = machine.id
      private_ip    = machine.private_ip
      public_ip     = machine.public_ip
      zone          = machine.availability_zone
      nomad_version = regex("RELEASE=\"([^\"]+)\"", machine.user_data)[0]
      architecture  = regex("ARCH=\"([^\"]+)\"", machine.user_data)[0]
      datacenter    = regex("datacenter = \"([^\"]+)\"", machine.user_data)[0]
    }
  }

  # With leading zeros, 1.9.7 sorts before 1.11.3.
  versions_by_age = {
    for version in distinct(values(local.agents)[*].nomad_version) :
    "${join(".", formatlist("%04s", regexall("[0-9]+", version)))} ${version}" => version
  }
}

output "servers" {
  description = "Public addresses of the servers, in the order of their names."
  value       = [for name in sort(keys(local.servers)) : aws_instance.server[name].public_ip]
}

output "clients" {
  description = "Public addresses of the clients, in the order of their names."
  value       = [for name in sort(keys(local.clients)) : aws_instance.client[name].public_ip]
}

output "nomad_addr" {
  description = "HTTP API of the load balancer, or else of the first server. Any server answers."
  value       = "https://${var.load_balancer ? aws_lb.api[0].dns_name : aws_instance.server["server-1"].public_ip}:4646"
}

output "ca_file" {
  description = "Path of the certificate authority's certificate, on your machine."
  value       = local.paths.ca
}

output "cert_file" {
  description = "Path of your client certificate, on your machine."
  value       = local.paths.cert
}

output "key_file" {
  description = "Path of the key of `cert_file`, on your machine."
  value       = local.paths.key
}

output "environment" {
  description = "Environment variables for your shell. Type: eval \"$(terraform output -raw environment)\""
  value       = local.environment
}

output "tls_server_name" {
  description = "Name in the servers' certificates. Clients that connect to an IP address must check it."
  value       = "server.${var.nomad_region}.nomad"
}

output "token_file" {
  description = "Path of the management token that scripts/bootstrap-acl.sh creates, on your machine."
  value       = local.paths.token
}

output "snapshot_token_file" {
  description = "Path of the token with which servers save snapshots, on your machine. Empty without `snapshots`."
  value       = var.snapshots == null ? "" : local.paths.snapshot_token
}

output "snapshot_token_command" {
  description = "Shell command that gives the servers the token in `snapshot_token_file`. scripts/bootstrap-acl.sh runs it."
  value = var.snapshots == null ? "" : join(" ", [
    "aws ssm put-parameter --overwrite --region ${var.aws_region} --name ${local.snapshot_token_parameter}",
    "--description '${local.with_value}' --type SecureString --key-id ${local.secrets_key}",
    "--value file://${local.quoted.snapshot_token}",
  ])
}

output "mark_command" {
  description = "Shell commands that set or remove the mark of `allow_faults`. scripts/bootstrap-acl.sh and scripts/roll.sh run them."
  value       = local.mark_command
}

output "cluster" {
  description = "The machines of the cluster and what they run, for `rehearse run --target aws --attach`. It changes no other machines. If the agents differ, `nomad_version` is the oldest version, and `datacenter` and `architecture` name all values."
  value = {
    name          = var.name
    aws_region    = var.aws_region
    nomad_region  = var.nomad_region
    datacenter    = join(", ", distinct(values(local.agents)[*].datacenter))
    nomad_version = values(local.versions_by_age)[0]
    architecture  = join(", ", distinct(values(local.agents)[*].architecture))
    cluster_tag   = { key = "rehearse-cluster", value = var.name }
    join_tag      = local.join_tag
    agents        = local.agents
  }
}
