# The leader can send packets, but receives none. Servers that only listen think that it is healthy. It must
# notice that it gets no answers, and step down.

scenario "one-way-line" {
  description = "the leader receives no packets, but the others still receive its own: it steps down, another takes over, and no work is stopped or restarted"

  incident {
    what = "Hosts could reach each other in one direction only."
    link = "https://community.fly.io/t/psa-postmortem-s-rollup/27367?page=2"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "writer" {
    rate = var.writes
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "deafen" {
    on = leader
  }
  expect "leader" {
    within      = "30s"
    measured_as = "new_leader_ms"
  }
  expect "leader" {
    throughout = "10s"
  }
  heal "deafen" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}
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

variable "writes" {
  type        = number
  default     = 20
  description = "Writes per second through all servers."
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
