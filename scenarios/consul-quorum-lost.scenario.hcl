# Without a quorum, Consul's catalog cannot change. Templates go on, because they accept old answers and retry. With
# `--set client.template.max_stale=0s` and `--set client.template.consul_retry.attempts=1`, this fails.

scenario "consul-quorum-lost" {
  description = "Consul loses its quorum during a deployment: the instances keep responding, and afterwards the deployment ends and the catalog is right"

  incident {
    what = "At Roblox, Consul was unhealthy for 73 hours, and Nomad could not start anything without it."
    link = "https://blog.roblox.com/2022/01/roblox-return-to-service-10-28-10-31-2021"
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

  submit {
    job       = builtin.whoami-consul
    variables = { version = "2" }
  }
  inject "kill" {
    on = consul_majority
  }
  expect "consul_leader" {
    never = "30s"
  }
  heal "kill" {}
  expect "consul_leader" {}
  expect "deployment" {
    job = "whoami"
  }

  # An agent compares its services with the catalog every one to two minutes.
  expect "consul_services" {
    job         = "whoami"
    measured_as = "catalog_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "2"
  }

  stop {}
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
