# Running tasks outlast Vault, because their templates retry. With `--set client.template.vault_retry.attempts=1`, this
# fails. A task that starts has to wait for Vault.

scenario "vault-away" {
  description = "Vault is sealed while tasks run, and away while a client restarts: the other tasks keep running, and all respond once it is back"

  incident {
    what = "At Fly.io, Vault's leader was stopped before it had handed over, and Vault was away."
    link = "https://fly.io/infra-log/vault-tls-outage/"
  }

  needs {
    servers = 1
    clients = 3
  }

  # Nomad reads a secret again after its `ttl`. Without one, that takes minutes.
  secret {
    path   = "rehearse/whoami"
    values = { version = "1", ttl = "2s" }
  }
  submit {
    job = builtin.whoami-vault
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

  inject "seal" {
    on = vault
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "15s"
  }
  heal "seal" {}

  inject "kill" {
    on = vault
  }
  restart {
    on = node_running("whoami")
  }
  hold {
    lasting = "10s"
  }
  heal "kill" {}
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    version     = "1"
    within      = "120s"
    measured_as = "recovery_ms"
  }

  stop {}

  measure "service_gap_ms" {
    at_most = "2s"
  }
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
