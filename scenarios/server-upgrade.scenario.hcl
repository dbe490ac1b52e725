# The servers are upgraded as Nomad's guide recommends: one at a time, the followers before the leader, and
# the next one only when autopilot reports all as healthy. Meanwhile, servers with different versions must
# work together.

scenario "server-upgrade" {
  description = "the servers are upgraded one at a time, the followers before the leader: both versions work together, the leader changes at most once, no acknowledged write and no request is lost"

  expect "versions" {
    different = 1
  }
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
  start "term_watch" {}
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

    upgrade {
      on = each
    }

    # Continue only when each server votes, knows the leader, and is healthy according to autopilot.
    expect "voters" {
      measured_as = "voter_again_ms"
    }

    # The leader still has the old version. A server announces its version when it joins. Gossip sends that to
    # the others within a second, and compares everything every 30 s.
    expect "versions" {
      different = 2
    }

    # A cluster with two versions has a leader and places jobs.
    expect "leader" {
      throughout = "3s"
    }
  }
  scale {
    job   = "whoami"
    group = "web"
    count = 4
  }
  expect "allocations" {
    job     = "whoami"
    running = 4
  }
  expect "deployment" {
    job = "whoami"
  }

  upgrade {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
  expect "voters" {
    measured_as = "voter_again_ms"
  }
  expect "versions" {
    different = 1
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
