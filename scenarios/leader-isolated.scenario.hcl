# The leader is disconnected from all other agents. The majority must elect another one. The old leader must
# step down, because it no longer reaches a majority: with two leaders that accept writes, data would be lost.

scenario "leader-isolated" {
  description = "the leader is isolated: the majority elects another, the old leader steps down and becomes a follower later; no acknowledged write is lost"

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

  inject "isolate" {
    on = leader
  }

  # Followers miss the leader after 1 to 2 s, and the election takes 1 to 2 s.
  expect "leader" {
    within      = "15s"
    measured_as = "new_leader_ms"
  }

  # The isolated server loses its lease after 500 ms (`LeaderLeaseTimeout`), and then has no leader. A stale
  # read is answered by this server alone.
  call {
    at     = last
    path   = "/v1/status/leader?stale"
    check  = { "" = "" }
    within = "10s"
  }
  hold {
    lasting = "3s"
  }
  heal "isolate" {}
  expect "leader" {
    measured_as = "one_leader_again_ms"
  }

  # The isolated server may have raised its term with elections of its own, which causes one more election.
  # Then autopilot waits for 10 s, and checks every 2 s.
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "leaderless_ms" {
    at_most = "15s"
  }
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
