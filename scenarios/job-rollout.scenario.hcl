# A new version of a service replaces the old one while users send requests to it. The job's `update` block
# says how many instances are replaced at a time.

scenario "job-rollout" {
  description = "a new version replaces the old one instance by instance: there are always enough healthy instances, and no request is lost"

  needs {
    servers = 1
    clients = 1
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

  start "rollout_watch" {
    job = "whoami"
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }
  hold {
    lasting = "1s"
  }

  submit {
    job = builtin.whoami-v2
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "rollout_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "2"
  }
  hold {
    lasting = var.watch
  }

  stop {}

  measure "requests_lost" {
    at_most = 0
  }

  # The job's `max_parallel`.
  measure "replacing_most" {
    at_most = 1
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}

variable "watch" {
  type        = string
  default     = "1s"
  description = "How long the new version is watched after its deployment."
}
