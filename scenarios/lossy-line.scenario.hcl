# The network between the servers loses packets. TCP sends them again, but Raft's timers do not wait for that.

scenario "lossy-line" {
  description = "each server loses a tenth of its packets for 30 s: there is a leader, no acknowledged write is lost, and no work is stopped or restarted"

  incident {
    what = "A provider's network lost packets, and deployments failed."
    link = "https://fly.io/infra-log/2024-06-15"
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

  inject "loss" {
    on = all(server)
  }
  hold {
    lasting = "30s"
  }
  heal "loss" {}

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
