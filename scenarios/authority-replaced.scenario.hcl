# The certificate authority's key is lost, or its certificate will soon expire. So all certificates are replaced
# by those of a new authority, without an interruption. First, every agent must trust both authorities.
# Otherwise, some agents would refuse each other.

scenario "authority-replaced" {
  description = "the CA is replaced while the cluster runs: no agent is rejected, and no request is lost"

  incident {
    what = "Consul's certificates expired, and the key to create new ones was lost."
    link = "https://gitlab.com/gitlab-com/gl-infra/infrastructure/issues/7468"
  }

  incident {
    what = "After certificates were rotated and reloaded, clients could not reach the servers."
    link = "https://github.com/hashicorp/nomad/issues/4413"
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

  rotate_authority {}

  # After a reload, a server closes its connections, and if followers do not hear from the leader for 1 to 2
  # s, they elect another one.
  expect "leader" {}
  expect "voters" {}

  # Long enough for Nomad to notice a node whose certificate is refused: a heartbeat every 10 to 20 s, and 10 s
  # of grace.
  expect "nodes" {}
  expect "nodes" {
    throughout = "35s"
  }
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
