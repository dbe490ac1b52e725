# A new version starts as one canary beside the old instances. The other instances are updated only after it
# is promoted.

scenario "canary-promote" {
  description = "a canary of a new version runs beside the old instances, and after its promotion the others are updated; no request is lost"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.canary
  }
  expect "deployment" {
    job = "canary"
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
    variables = { version = "2" }
  }

  # The canary is healthy after `min_healthy_time` (2 s).
  expect "canaries" {
    job         = "canary"
    healthy     = 1
    measured_as = "canary_ms"
  }

  # Three old instances and the canary run until the canary is promoted.
  expect "allocations" {
    job        = "canary"
    running    = 4
    throughout = "5s"
  }

  promote {
    job = "canary"
  }
  expect "deployment" {
    job         = "canary"
    measured_as = "promotion_ms"
  }
  expect "service" {
    job       = "canary"
    port      = "http"
    instances = 3
    version   = "2"
  }
  hold {
    lasting = "1s"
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
