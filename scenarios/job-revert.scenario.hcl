# A new version turns out to be bad. The job is reverted to the old one while users send requests to it.

scenario "job-revert" {
  description = "a job is reverted to its first version under load: there are always enough healthy instances, and no request is lost"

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

  submit {
    job = builtin.whoami-v2
  }
  expect "deployment" {
    job = "whoami"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "2"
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

  revert {
    job     = "whoami"
    version = 0
  }

  # A revert is an ordinary rollout, and creates a new version.
  expect "version" {
    job    = "whoami"
    number = 2
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "revert_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }
  hold {
    lasting = "1s"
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
