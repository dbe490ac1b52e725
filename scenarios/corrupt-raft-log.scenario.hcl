# Part of a follower's Raft log is damaged on disk. Nomad cannot repair such a log: the server exits, or
# continues without the lost part. The other two servers are a majority, so users should notice nothing. To
# repair the cluster, an operator removes the server's data and lets it join again, as this scenario does.

scenario "corrupt-raft-log" {
  description = "a follower's Raft log is damaged: the leader stays, no write is lost, and after its data is removed, the follower becomes a voter again"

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

  inject "corrupt-log" {
    on = follower
  }
  expect "leader" {
    throughout = "5s"
  }
  heal "corrupt-log" {}

  # The leader notices the new server at the old address when it next checks all members (`ReconcileInterval`,
  # 60 s). Then autopilot waits for `server_stabilization_time` (10 s), and checks every 10 s.
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "leader_changes" {
    at_most = 0
  }

  # The two other servers accept writes all the time. The limit is for slow machines: an election would show
  # in `leader_changes`.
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
