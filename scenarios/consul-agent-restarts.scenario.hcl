# A Consul agent that is stopped leaves the catalog with all of its services. The tasks beside it go on, because their
# templates retry. With `--set client.template.consul_retry.attempts=1`, this fails.

scenario "consul-agent-restarts" {
  description = "a client's Consul agent restarts: its tasks keep running, and their services come back"

  incident {
    what = "After short errors of a Consul agent, Nomad ended the tasks with templates, and their jobs stayed dead."
    link = "https://github.com/hashicorp/nomad/issues/2623"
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
    job      = "whoami"
    port     = "http"
    rate     = var.requests
    tolerant = true
  }

  inject "stop" {
    on = consul_beside("whoami")
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "10s"
  }
  heal "stop" {}
  expect "consul_services" {
    job         = "whoami"
    measured_as = "services_back_ms"
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "2s"
  }

  stop {}
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
