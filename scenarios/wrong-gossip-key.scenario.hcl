# A server starts with a wrong gossip key, e.g. because of a typing error in its configuration. The others
# must not accept it, and must not be affected.

scenario "wrong-gossip-key" {
  description = "a server with a wrong gossip key cannot join and does not affect the others; with the right key, it is a member and a voter again"

  start "leader_watch" {}
  start "writer" {
    rate = var.writes
  }

  inject "wrong-gossip-key" {
    on = follower
  }

  # The others cannot read its messages. Gossip reports it as failed after 30 to 40 s (a probe every 5 s, and
  # 30 s of suspicion with three members).
  expect "members" {
    alive       = 2
    measured_as = "shut_out_ms"
  }

  # It tries to join again and again, and is refused.
  expect "members" {
    alive = 3
    never = "10s"
  }
  heal "wrong-gossip-key" {}
  expect "members" {
    alive       = 3
    measured_as = "let_in_ms"
  }

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}

  stop {}

  # The two other servers are a majority all the time. The limit is for slow machines.
  measure "leader_changes" {
    at_most = 0
  }
  measure "write_gap_ms" {
    at_most = "5s"
  }
}

variable "writes" {
  type        = number
  default     = 20
  description = "Writes per second through all servers."
}
