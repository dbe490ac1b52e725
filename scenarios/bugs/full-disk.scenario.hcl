# A follower's disk is completely full, so it cannot acknowledge writes. The other two servers are a majority,
# so users should notice nothing. Once there is room, the follower catches up, or is started again if it has
# exited, and is a voter as before.

scenario "full-disk" {
  description = "a follower's disk is full: the leader stays, no write is lost, and with free space the follower is a voter again"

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

  inject "full-disk" {
    on = follower
  }
  expect "leader" {
    throughout = "10s"
  }
  heal "full-disk" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 10 s. Before that, the server has
  # to start if it has exited.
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
