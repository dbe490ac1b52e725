# Describe here what breaks, and what must be true during and after it.

scenario "NAME" {
  description = "a follower crashes: the service keeps responding, the follower comes back"

  needs {
    servers = 3
    clients = 3
  }

  # For your own job: job = "../jobs/web.nomad.hcl", relative to this file.
  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  # Runs in the background until `stop`.
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "kill" {
    on = follower
  }
  expect "leader" {
    throughout = "5s"
  }
  heal "kill" {}
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "requests_lost" {
    at_most = 0
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests a second to the service."
}
