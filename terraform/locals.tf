locals {
  # The same names as in a local cluster, so that reports of both can be compared.
  servers = { for number in range(var.server_count) : "server-${number + 1}" => { zone = number % var.zones } }
  clients = { for number in range(var.client_count) : "client-${number + 1}" => { zone = number % var.zones } }

  instance_types = {
    server = coalesce(var.server_instance_type, var.architecture == "arm64" ? "t4g.small" : "t3.small")
    client = coalesce(var.client_instance_type, var.architecture == "arm64" ? "t4g.medium" : "t3.medium")
  }

  # Only servers have this tag, because agents look for servers with it.
  join_tag  = { key = "rehearse-join", value = var.name }
  join_line = "provider=aws region=${var.aws_region} tag_key=${local.join_tag.key} tag_value=${local.join_tag.value}"

  release = var.nomad_edition == "enterprise" ? "${var.nomad_version}+ent" : var.nomad_version

  cni_version = "v1.9.1"
  cni_sha256 = {
    amd64 = "b98f74a0f8522f0a83867178729c1aa70f2158f90c45a2ca8fa791db1c76b303"
    arm64 = "56171987d3947707c3563db2f4001bccaf50fd63468611b9f3cbecb1375ee7ec"
  }

  agent_config = merge(
    {
      for name, place in local.servers : name => templatefile("${path.module}/templates/server.hcl.tpl", {
        name       = name
        region     = var.nomad_region
        datacenter = var.datacenter
        servers    = var.server_count
        join_line  = local.join_line
        enterprise = var.nomad_edition == "enterprise"
      })
    },
    {
      for name, place in local.clients : name => templatefile("${path.module}/templates/client.hcl.tpl", {
        name       = name
        region     = var.nomad_region
        datacenter = var.datacenter
        join_line  = local.join_line
        raw_exec   = var.raw_exec
      })
    },
  )

  # For each agent, those of its role and then its own.
  agent_settings = {
    for name in keys(local.agent_config) : name => [
      for key in ["${split("-", name)[0]}s", name] : var.agent_settings[key] if contains(keys(var.agent_settings), key)
    ]
  }

  user_data = {
    for name, config in local.agent_config : name => templatefile("${path.module}/templates/boot.sh.tpl", {
      role         = contains(keys(local.servers), name) ? "server" : "client"
      aws_region   = var.aws_region
      secrets_path = local.secrets_path
      secrets      = contains(keys(local.servers), name) ? local.server_files : local.client_files
      release      = local.release
      architecture = var.architecture
      sha256       = lookup(var.nomad_sha256, var.architecture, "")
      releases_url = var.releases_url
      release_key  = file("${path.module}/templates/hashicorp.asc")
      agent_config = config
      settings     = local.agent_settings[name]
      docker       = var.docker
      cni_version  = local.cni_version
      cni_sha256   = local.cni_sha256[var.architecture]
      snapshots    = var.snapshots
      cluster      = var.name
      nomad_region = var.nomad_region
    })
  }
}
