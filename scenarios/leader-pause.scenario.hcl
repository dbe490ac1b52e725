# The leader hangs: its connections stay open, but it does not answer, like a machine that runs out of memory
# and swaps. The others must elect a new leader, and the old one must notice that when it resumes.

scenario "leader-pause" {
  description = "the leader hangs: another server takes over, and the old leader becomes a follower when it resumes; no acknowledged write is lost"

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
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
  hold {
    lasting = "2s"
  }

  inject "pause" {
    on = leader
  }

  # As after a crash: followers wait for 1 to 2 s, and the election takes 1 to 2 s.
  expect "leader" {
    within      = "15s"
    measured_as = "new_leader_ms"
  }
  hold {
    lasting = "3s"
  }
  heal "pause" {}

  # The old leader learns of the newer term from the first answer that it gets.
  expect "leader" {
    within      = "15s"
    measured_as = "one_leader_again_ms"
  }

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "leaderless_ms" {
    at_most = "15s"
  }

  # While there is no leader, a server may hold a write for up to 5 s.
  measure "write_gap_ms" {
    at_most = "20s"
  }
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
