# Every server is restarted, as in an upgrade: the followers first, the leader last, and each one only when
# the previous one is a voter again.

scenario "rolling-restart" {
  description = "every server is restarted one after the other: the leader changes at most once, no acknowledged write and no request is lost"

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

  for_each {
    agents = followers

    restart {
      on = each
    }

    # Continue only when each server votes, knows the leader, and is healthy according to autopilot.
    expect "voters" {
      measured_as = "voter_again_ms"
    }
  }

  restart {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "leader_changes" {
    at_most = 1
  }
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
