# A server is replaced by one without data. Until it has caught up, it knows no allocations. Clients must not
# trust its answers, or they would stop all their work. This happens to a follower first, then to the leader.

scenario "fresh-server-among-clients" {
  description = "a follower and then the leader come back without their data: while they catch up, the clients do not stop or restart any work"

  incident {
    what = "A server that had not caught up told clients to stop and remove all of their allocations."
    link = "https://github.com/hashicorp/nomad/issues/18267"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  # Data that a new server has to fetch first.
  submit {
    job = builtin.parameterized
  }
  dispatch {
    job   = "parameterized"
    meta  = { who = "history" }
    times = 50
  }
  expect "completed" {
    job         = "parameterized"
    allocations = 50
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "wipe" {
    on = follower
  }
  heal "wipe" {}

  # The leader notices the new server at the old address when it next checks all members (`ReconcileInterval`,
  # 60 s). Then autopilot waits for 10 s, and checks every 10 s.
  expect "voters" {
    measured_as = "voter_again_ms"
  }
  inject "wipe" {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
  heal "wipe" {}
  expect "voters" {
    measured_as = "voter_again_ms"
  }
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
