# A firewall closes port 4647 of a follower for 20 s. The follower asks for votes, but the others do not hear
# it. When the port opens again, its higher term makes the leader step down.

scenario "follower-rpc-blocked" {
  description = "port 4647 of a follower is closed for 20 s: the clients do not stop or restart any work, not even when the follower returns"

  incident {
    what = "Clients lost the connection to one server, which was not the leader, and all allocations were restarted."
    link = "https://github.com/hashicorp/nomad/issues/17974"
  }

  # A client gives up a connection that hangs after 7 s, whatever the time scale is.
  needs {
    max_time_scale = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "block-rpc" {
    on = follower
  }
  expect "leader" {
    throughout = "20s"
  }
  heal "block-rpc" {}
  expect "leader" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}
  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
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
