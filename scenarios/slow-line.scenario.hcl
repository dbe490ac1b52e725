# The servers are far apart, or the network between them is busy: every packet takes 100 ms longer.

scenario "slow-line" {
  description = "each server's packets take 100 ms longer for 30 s: there is a leader, no acknowledged write is lost, and no work is stopped or restarted"

  incident {
    what = "The cluster lost its leader again and again, because its servers were far from each other."
    link = "https://github.com/hashicorp/nomad/issues/1369"
  }

  needs {
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "leader_watch" {}
  start "writer" {
    rate = var.writes
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "delay" {
    on = all(server)
  }
  hold {
    lasting = "30s"
  }
  heal "delay" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}
  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
  }

  stop {}

  measure "leaderless_ms" {
    at_most = "15s"
  }
  measure "requests_lost" {
    at_most = 0
  }
}

variable "writes" {
  type        = number
  default     = 10
  description = "Writes per second through all servers."
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
