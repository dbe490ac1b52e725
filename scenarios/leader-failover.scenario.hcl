# The leader crashes. Another server takes over, no acknowledged write is lost, and users of the service
# notice nothing.

scenario "leader-failover" {
  description = "the leader crashes: another server takes over, no acknowledged write is lost, the service keeps responding, and the old leader becomes a voter again"
  tolerates   = "server"

  needs {
    servers = 3
    clients = 3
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
  start "writer" {
    rate = var.writes
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }
  expect "leader" {
    throughout = "2s"
  }

  inject "kill" {
    on = leader
  }

  # Followers start an election if they have not heard from the leader for 1 to 2 s. An election takes 1 to 2
  # s (`raft_multiplier` 1), and more if votes are split. This limit allows several split votes.
  expect "leader" {
    within = "15s"
  }
  hold {
    lasting = "3s"
  }
  heal "kill" {}

  # Autopilot reports a returned server as healthy after `server_stabilization_time` (10 s), and checks every
  # 2 s.
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "leaderless_ms" {
    at_most = "15s"
  }

  # Servers hold a write for up to 5 s while there is no leader, so the gap may be longer than the election.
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
