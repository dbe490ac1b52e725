# `rehearse run --target aws --attach FILE` reads these outputs. The first seven have the same names as in Nomad's own
# end-to-end tests.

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
  value       = abspath("${local.pki}/ca/nomad-agent-ca.pem")
}

output "cert_file" {
  description = "Path of your client certificate, on your machine."
  value       = abspath("${local.pki}/cli/${var.nomad_region}-cli-nomad.pem")
}

output "key_file" {
  description = "Path of the key of `cert_file`, on your machine."
  value       = abspath("${local.pki}/cli/${var.nomad_region}-cli-nomad-key.pem")
}

output "environment" {
  description = "Environment variables for your shell. Type: eval \"$(terraform output -raw environment)\""
  value       = <<-EOT
    export NOMAD_ADDR=https://${var.load_balancer ? aws_lb.api[0].dns_name : aws_instance.server["server-1"].public_ip}:4646
    export NOMAD_TLS_SERVER_NAME=server.${var.nomad_region}.nomad
    export NOMAD_CACERT=${abspath("${local.pki}/ca/nomad-agent-ca.pem")}
    export NOMAD_CLIENT_CERT=${abspath("${local.pki}/cli/${var.nomad_region}-cli-nomad.pem")}
    export NOMAD_CLIENT_KEY=${abspath("${local.pki}/cli/${var.nomad_region}-cli-nomad-key.pem")}
    export NOMAD_TOKEN=$(cat ${abspath("${local.pki}/bootstrap.token")})
  EOT
}

output "tls_server_name" {
  description = "Name in the servers' certificates. Clients that connect to an IP address must check it."
  value       = "server.${var.nomad_region}.nomad"
}

output "token_file" {
  description = "Path of the management token that scripts/bootstrap-acl.sh creates, on your machine."
  value       = abspath("${local.pki}/bootstrap.token")
}

output "snapshot_token_file" {
  description = "Path of the token with which servers save snapshots, on your machine. Empty without `snapshots`."
  value       = var.snapshots == null ? "" : abspath(local.snapshot_token)
}

output "cluster" {
  description = "The machines of the cluster, for `rehearse run --target aws --attach`. It changes no other machines."
  value = {
    name          = var.name
    aws_region    = var.aws_region
    nomad_region  = var.nomad_region
    datacenter    = var.datacenter
    nomad_version = local.release
    architecture  = var.architecture
    cluster_tag   = { key = "rehearse-cluster", value = var.name }
    join_tag      = local.join_tag
    agents = merge(
      {
        for name, machine in aws_instance.server : name => {
          role        = "server"
          instance_id = machine.id
          private_ip  = machine.private_ip
          public_ip   = machine.public_ip
          zone        = machine.availability_zone
        }
      },
      {
        for name, machine in aws_instance.client : name => {
          role        = "client"
          instance_id = machine.id
          private_ip  = machine.private_ip
          public_ip   = machine.public_ip
          zone        = machine.availability_zone
        }
      },
    )
  }
}
