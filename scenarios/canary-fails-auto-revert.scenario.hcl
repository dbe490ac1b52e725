# The canary of a bad version fails. So the deployment fails, Nomad goes back to the old version, and the old
# instances keep serving all the time.

scenario "canary-fails-auto-revert" {
  description = "the canary of a bad version fails: Nomad reverts the job, and the old instances keep serving"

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
    variables = { version = "2", fails_after = "100ms" }
  }

  # The deployment fails at `progress_deadline`, 20 s after the canary was placed. Then Nomad registers the
  # last stable version again, as version 2.
  expect "version" {
    job         = "canary"
    number      = 2
    within      = "60s"
    measured_as = "reverted_ms"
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
