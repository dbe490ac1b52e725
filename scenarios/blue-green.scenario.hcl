# Blue/green deployment: as many canaries as instances. The complete new version runs beside the old one until
# it is promoted.

scenario "blue-green" {
  description = "a complete new version runs beside the old one until it is promoted; then the old one stops, and no request is lost"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.canary
  }
  expect "deployment" {
    job         = "canary"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "canary"
    port      = "http"
    instances = 3
    version   = "1"
  }

  start "load" {
    job  = "canary"
    port = "http"
    rate = var.requests
  }
  hold {
    lasting = "1s"
  }

  submit {
    job       = builtin.canary
    variables = { version = "2", canaries = 3 }
  }

  # The three canaries start at the same time, and are healthy after `min_healthy_time` (2 s).
  expect "canaries" {
    job         = "canary"
    healthy     = 3
    measured_as = "green_ready_ms"
  }

  # Both versions run until the new one is promoted.
  expect "allocations" {
    job        = "canary"
    running    = 6
    throughout = "3s"
  }
  promote {
    job = "canary"
  }
  expect "deployment" {
    job         = "canary"
    measured_as = "promote_ms"
  }
  expect "service" {
    job       = "canary"
    port      = "http"
    instances = 3
    version   = "2"
  }

  stop {}

  measure "requests_lost" {
    at_most = 0
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
