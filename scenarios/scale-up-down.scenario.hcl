# A service gets more instances, and then fewer, while users send requests to it.

scenario "scale-up-down" {
  description = "a service is scaled from 3 to 6 instances and back: no request is lost"

  needs {
    servers = 1
    clients = 3
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }
  hold {
    lasting = "1s"
  }

  scale {
    job   = "whoami"
    group = "web"
    count = 6
  }

  # A new count creates a new version with a deployment. Existing instances are updated in place, and new ones
  # are healthy after 1 s.
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 6
    version     = "1"
    measured_as = "scale_up_ms"
  }

  # Nomad refuses to scale while a deployment runs.
  expect "deployment" {
    job = "whoami"
  }
  scale {
    job   = "whoami"
    group = "web"
    count = 3
  }
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    version     = "1"
    measured_as = "scale_down_ms"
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
