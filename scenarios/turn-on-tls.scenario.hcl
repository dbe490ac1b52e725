# The first step turns TLS off. With `rpc_upgrade_mode`, servers accept clients with and without it.

scenario "turn-on-tls" {
  description = "a cluster that is NOT SECURED gets TLS, servers first: clients keep reaching them, and no request is lost"

  configure {
    on  = everyone
    set = { "tls.http" = "false", "tls.rpc" = "false" }
  }
  expect "voters" {}
  for_each {
    agents = all(client)

    call {
      at     = each
      path   = "/v1/nodes"
      within = "45s"
    }
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  # A server with TLS cannot call one without, so they are healthy only when all have it.
  for_each {
    agents = all(server)

    configure {
      on  = each
      set = { "tls.http" = "true", "tls.rpc" = "true", "tls.rpc_upgrade_mode" = var.upgrade_mode }
    }
  }
  expect "voters" {}
  for_each {
    agents = all(client)

    call {
      at     = each
      path   = "/v1/nodes"
      within = "45s"
    }
  }

  for_each {
    agents = all(client)

    configure {
      on  = each
      set = { "tls.http" = "true", "tls.rpc" = "true" }
    }
  }
  for_each {
    agents = all(server)

    configure {
      on  = each
      set = { "tls.rpc_upgrade_mode" = "false" }
    }
    expect "voters" {}
  }
  for_each {
    agents = all(client)

    call {
      at     = each
      path   = "/v1/nodes"
      within = "45s"
    }
    call {
      at          = each
      path        = "/v1/nodes"
      certificate = "none"
      refused     = true
      within      = "45s"
    }
  }

  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "10s"
  }
  stop {}
}

variable "upgrade_mode" {
  type        = string
  default     = "true"
  description = "`false` shows the wrong order, in which the servers reject clients that have no TLS yet."
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
