# The certificates of all servers have expired. The servers refuse each other, so there is no leader and
# nothing new can be placed, but running tasks must continue. With valid certificates, the cluster recovers.

scenario "authority-expired" {
  description = "the certificates of all servers expire at once: there is no leader, tasks keep running, and with valid certificates the cluster recovers"

  incident {
    what = "An expired certificate stopped the orchestration for six hours."
    link = "https://fly.io/infra-log/2024-10-26"
  }

  incident {
    what = "Consul's certificates expired, and the key to create new ones was lost."
    link = "https://gitlab.com/gitlab-com/gl-infra/infrastructure/issues/7468"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "expired-certificate" {
    on = all(server)
  }
  hold {
    lasting = "30s"
  }
  heal "expired-certificate" {}

  # The servers find each other again and elect a leader.
  expect "leader" {
    measured_as = "leader_again_ms"
  }
  expect "voters" {}

  # Clients repeat a failed heartbeat after 1 to 30 s.
  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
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
