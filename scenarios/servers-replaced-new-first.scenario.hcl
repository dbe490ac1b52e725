# An autoscaling group starts the new servers before it terminates the old ones. Six voters need four for a majority,
# and a terminated server keeps its vote until autopilot removes it. So at most two may go at once.

scenario "servers-replaced-new-first" {
  description = "three new servers join before the old ones are terminated: the cluster keeps its majority, and the clients find the new servers"

  cluster {
    servers = 3
  }
  add_server {}
  add_server {}
  add_server {}
  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  # A new server gets a vote after `server_stabilization_time` (10 s), at autopilot's next check (every 10 s).
  expect "voters" {
    healthy = 6
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  remove_server {
    on = var.keep_majority ? ["server-1", "server-2"] : ["server-1", "server-2", "server-3"]
  }
  expect "leader" {
    within = "20s"
  }

  # Gossip reports a server as failed after 30 to 45 s. Then autopilot removes it.
  expect "voters" {
    healthy     = 4
    measured_as = "removed_ms"
  }
  remove_server {
    on = "server-3"
  }
  expect "voters" {
    healthy     = 3
    measured_as = "removed_ms"
  }
  expect "nodes" {}
  stop {}

  scale {
    job   = "whoami"
    group = "web"
    count = 6
  }
  expect "allocations" {
    job     = "whoami"
    running = 6
  }
  measure "requests_lost" {
    at_most = 0
  }
}

variable "keep_majority" {
  type        = bool
  default     = true
  description = "With `false`, all old servers are terminated at once, which is the usual mistake."
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
