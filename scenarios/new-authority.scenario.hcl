# The steps of `rotate_authority` one by one, so that you can copy this file and try the order of your own runbook.

scenario "new-authority" {
  description = "all agents trust a second CA, get its certificates, and drop the first: none is rejected"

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

  configure {
    on    = everyone
    trust = var.trust_first == "true" ? "both" : "old"
  }
  expect "voters" {}

  configure {
    on              = all(server)
    trust           = "both"
    new_certificate = true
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
  configure {
    on              = all(client)
    trust           = "both"
    new_certificate = true
  }

  configure {
    on    = everyone
    trust = "new"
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

  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "10s"
  }
  stop {}
}

variable "trust_first" {
  type        = string
  default     = "true"
  description = "`false` shows the wrong order, in which the servers get certificates that the clients do not trust yet."
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
