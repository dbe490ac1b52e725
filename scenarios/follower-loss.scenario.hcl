# A follower crashes. The other servers are a majority, so users should notice nothing.

scenario "follower-loss" {
  description = "a follower crashes: writes continue, no request is lost, and the follower becomes a voter again, with at most one election"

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

  inject "kill" {
    on = follower
  }
  expect "leader" {
    throughout = "5s"
  }
  heal "kill" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  # The leader contacts a missing server less and less often. If the server comes back and hears nothing for
  # `HeartbeatTimeout` (1 to 2 s), it asks for votes in a higher term, and the leader steps down. The old
  # leader may win again, but there is an election. Pre-vote (hashicorp/raft 1.7) avoids this.
  measure "leader_changes" {
    at_most = 1
  }

  # The two other servers accept writes all the time, except during that election.
  measure "write_gap_ms" {
    at_most = "5s"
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
