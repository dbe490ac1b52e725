# Two of three servers crash. Nothing can be written, but running tasks continue, and the remaining server
# reports that there is no leader. When the others come back, the cluster recovers.

scenario "quorum-loss-and-recovery" {
  description = "a majority of the servers crashes: there is no leader and nothing can be written, but tasks keep running; the cluster recovers when the servers come back"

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

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }
  hold {
    lasting = "1s"
  }

  inject "kill" {
    on = majority
  }

  # A leader without a majority steps down after its lease (500 ms). A follower notices after 1 to 2 s.
  expect "no_leader" {
    within      = "10s"
    measured_as = "leader_gone_ms"
  }
  expect "no_leader" {
    throughout = "10s"
  }

  # Servers hold a read for 5 s (`RPCHoldTimeout`), and then refuse it. They answer a stale read.
  call {
    path     = "/v1/jobs"
    status   = 500
    contains = "No cluster leader"
  }
  call {
    path  = "/v1/job/whoami?stale"
    check = { "Stop" = false }
  }

  heal "kill" {}

  # The servers start, find each other and elect a leader: 1 to 4 s, and more if votes are split.
  expect "leader" {
    measured_as = "leader_again_ms"
  }

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s. It may know nothing about a
  # new leader for about 10 s.
  expect "voters" {
    measured_as = "voters_again_ms"
  }

  # Clients repeat a failed heartbeat after 15 to 30 s. The new leader gives every node 5 minutes, so none is
  # reported as down.
  expect "nodes" {}
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }

  stop {}

  measure "requests_lost" {
    at_most = 0
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
