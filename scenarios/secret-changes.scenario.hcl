# A job's `update` block does not apply when a template changes: by default, all instances restart within seconds.
# The sample job reads its file again instead. With `--var change_mode=restart`, this fails.

scenario "secret-changes" {
  description = "a secret changes: all instances get the new value, and some instance responds all the time"

  incident {
    what = "A value in a template changed, and all instances restarted at the same time."
    link = "https://github.com/hashicorp/nomad/issues/19171"
  }

  needs {
    servers = 1
    clients = 1
  }

  # Nomad reads a secret again after its `ttl`. Without one, that takes minutes.
  secret {
    path   = "rehearse/whoami"
    values = { version = "1", ttl = "2s" }
  }
  submit {
    job       = builtin.whoami-vault
    variables = { change_mode = var.change_mode }
  }
  expect "deployment" {
    job = "whoami"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }
  start "load" {
    job      = "whoami"
    port     = "http"
    rate     = var.requests
    tolerant = true
  }

  secret {
    path   = "rehearse/whoami"
    values = { version = "2" }
  }
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    version     = "2"
    within      = "60s"
    measured_as = "new_secret_ms"
  }

  # Nomad first writes the file, and restarts a task only after its `splay`.
  hold {
    lasting = "6s"
  }

  stop {}

  measure "service_gap_ms" {
    at_most = "2s"
  }
}

variable "change_mode" {
  type        = string
  default     = "signal"
  description = "What Nomad does with a task whose secret has changed: signal or restart."
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
