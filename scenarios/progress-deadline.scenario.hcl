# A new version never becomes healthy, and `auto_revert` is off. The deployment must fail at its deadline, and
# keep the old instances that are not replaced yet.

scenario "progress-deadline" {
  description = "a version that never becomes healthy fails at its progress deadline; the remaining old instances keep serving, and a corrected version repairs the job"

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
    variables = { version = "2", fails_after = "100ms", canaries = 0, auto_revert = false }
  }

  # `progress_deadline` is 20 s, counted from the first new instance.
  expect "deployment" {
    job         = "canary"
    status      = "failed"
    within      = "60s"
    measured_as = "failed_ms"
  }
  call {
    path  = "/v1/job/canary/deployment"
    check = { "JobVersion" = 1, "StatusDescription" = "Failed due to progress deadline" }
  }

  # One instance was replaced (`max_parallel`), and no other one after that.
  expect "version" {
    job        = "canary"
    number     = 1
    throughout = "3s"
  }

  # The deployment must not fail before its deadline.
  measure "failed_ms" {
    at_least = "19s"
  }

  submit {
    job       = builtin.canary
    variables = { version = "3", canaries = 0, auto_revert = false }
  }
  expect "deployment" {
    job         = "canary"
    measured_as = "repaired_ms"
  }
  expect "service" {
    job       = "canary"
    port      = "http"
    instances = 3
    version   = "3"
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
