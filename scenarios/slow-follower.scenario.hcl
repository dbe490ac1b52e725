# A follower has a slow connection. The other servers are not affected, so users should notice nothing.

scenario "slow-follower" {
  description = "a follower's connection carries only 256 kbit/s: the leader stays, writes continue, no request is lost, and the follower catches up"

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
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "rate" {
    on = follower
  }

  # Start the writes only now, when the follower is slow: if the leader needed it for a commit, they would
  # show that. Keep them few. More writes would delay the leader's heartbeats on the slow connection. A
  # follower without heartbeats for a second asks for votes, and the leader steps down (seen on 1.1.2 with 20
  # writes a second).
  start "writer" {
    rate = var.writes
  }
  expect "leader" {
    throughout = "15s"
  }
  heal "rate" {}

  # Autopilot reports a server as unhealthy if it is more than 250 entries behind (`max_trailing_logs`), or
  # has not answered for 200 ms (`last_contact_threshold`).
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "leader_changes" {
    at_most = 0
  }
  measure "write_gap_ms" {
    at_most = "5s"
  }
  measure "requests_lost" {
    at_most = 0
  }
}

variable "writes" {
  type        = number
  default     = 5
  description = "Writes per second through all servers."
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
