# The leader's disk is completely full. A leader that cannot write its own log steps down. It may win the next
# elections, because a vote needs almost no space, and step down again each time. When another server leads,
# writes continue.

scenario "leader-full-disk" {
  description = "the leader's disk is full: another server leads, no acknowledged write is lost, and with free space the old leader is a voter again"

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

  inject "full-disk" {
    on = leader
  }

  # An election takes 1 to 2 s (`HeartbeatTimeout`, up to twice as long at random). The server with the full
  # disk can win each one, like the others.
  expect "leader" {
    within      = "30s"
    measured_as = "other_leader_ms"
  }
  expect "leader" {
    throughout = "5s"
  }
  heal "full-disk" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 10 s. Before that, the server has
  # to start if it has exited.
  expect "voters" {
    measured_as = "voter_again_ms"
  }

  stop {}

  measure "leader_changes" {
    at_least = 1
  }

  # The time until another server leads, and 5 s for which a server may hold a write.
  measure "write_gap_ms" {
    at_most = "35s"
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
