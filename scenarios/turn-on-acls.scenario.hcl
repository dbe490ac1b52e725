# The first step turns ACLs off. The cluster keeps its management token, so no new bootstrap is needed. In production,
# requests without a token are refused until you have bootstrapped, and written the policy `anonymous`.

scenario "turn-on-acls" {
  description = "a cluster that is NOT SECURED gets ACLs, servers first: operators keep their access, and no request is lost"

  configure {
    on  = everyone
    set = { "acl.enabled" = "false" }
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

  for_each {
    agents = all(server)

    configure {
      on  = each
      set = { "acl.enabled" = var.servers_first }
    }
    expect "voters" {}
  }

  # A client asks the servers about each token.
  for_each {
    agents = all(client)

    configure {
      on  = each
      set = { "acl.enabled" = "true" }
    }
    call {
      at     = each
      path   = "/v1/client/stats"
      within = "45s"
    }
    call {
      at     = each
      path   = "/v1/client/stats"
      token  = "none"
      status = 403
      within = "45s"
    }
  }
  call {
    path   = "/v1/jobs"
    token  = "none"
    status = 403
  }

  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "10s"
  }
  stop {}
}

variable "servers_first" {
  type        = string
  default     = "true"
  description = "`false` shows the wrong order, in which the clients come first."
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
