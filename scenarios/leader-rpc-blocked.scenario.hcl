# A firewall closes port 4647 of the leader for 20 s. Gossip still reports it as alive, so only Raft notices
# that it can no longer lead. The clients lose one of their servers, and must continue as before.

scenario "leader-rpc-blocked" {
  description = "port 4647 of the leader is closed for 20 s: another server takes over, and the clients do not stop or restart any work"

  incident {
    what = "Port 4647 of the leader was closed for 15 to 30 s, and every client restarted all of its work."
    link = "https://github.com/hashicorp/nomad/issues/17974"
  }

  incident {
    what = "The leader's RPC port was blocked, and the cluster had no leader."
    link = "https://github.com/hashicorp/nomad/issues/17973"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "leader_watch" {}
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  inject "block-rpc" {
    on = leader
  }

  # Followers wait for 1 to 2 s, and the election takes 1 to 2 s.
  expect "leader" {
    within = "15s"
  }
  expect "leader" {
    throughout = "20s"
  }
  heal "block-rpc" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}
  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
  }

  stop {}

  measure "leaderless_ms" {
    at_most = "15s"
  }
  measure "requests_lost" {
    at_most = 0
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
