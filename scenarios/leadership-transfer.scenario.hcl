# An operator moves the leadership to another server, e.g. before maintenance. There is no election by
# timeout, and hardly a gap.

scenario "leadership-transfer" {
  description = "an operator moves the leadership to a follower: it leads at once, and no acknowledged write and no request is lost"

  # `operator/raft/transfer-leadership` needs Nomad 1.7.
  needs {
    nomad = ">= 1.7"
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
  hold {
    lasting = "1s"
  }

  transfer_leadership {
    to = follower
  }
  call {
    at     = last
    path   = "/v1/agent/self"
    check  = { "stats.nomad.leader" = "true" }
    within = "5s"
  }
  expect "leader" {
    within = "5s"
  }
  hold {
    lasting = "2s"
  }

  stop {}

  measure "leader_changes" {
    at_least = 1
    at_most  = 1
  }

  # The chosen server starts its election at once, and does not wait for 1 to 2 s. The election still takes
  # one write to all disks, and the new leader's first entries another.
  measure "leaderless_ms" {
    at_most = "2s"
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
