# Consul's leader crashes. Three servers protect against that: with `--servers 1`, this fails.

scenario "consul-leader-lost" {
  description = "Consul's leader crashes: the others elect a new one, the catalog stays right, and no task restarts"

  incident {
    what = "At Fly.io, a Consul server was restarted, and the election that followed got stuck."
    link = "https://fly.io/infra-log/2025-03-15"
  }

  needs {
    servers = 1
  }

  submit {
    job = builtin.whoami-consul
  }
  expect "deployment" {
    job = "whoami"
  }
  expect "consul_services" {
    job = "whoami"
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "kill" {
    on = consul_leader
  }
  expect "consul_leader" {
    within      = "20s"
    measured_as = "consul_election_ms"
  }
  expect "consul_services" {
    job = "whoami"
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
  }
  heal "kill" {}
  expect "consul_leader" {}

  stop {}
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
