# The gossip key is replaced while the cluster runs: the new key is installed on all servers, then used, then
# the old one is removed.

scenario "gossip-key-rotation" {
  description = "the gossip key is replaced: no member and no write is lost, and a server that restarts afterwards can join"

  start "leader_watch" {}
  start "writer" {
    rate = var.writes
  }
  hold {
    lasting = "1s"
  }

  rotate_gossip_key {}

  # A server without the new key would be reported as failed after 30 to 40 s.
  expect "members" {
    alive      = 3
    throughout = "45s"
  }

  # After a restart, a server uses the keys that are stored on its disk.
  restart {
    on = follower
  }
  expect "voters" {}
  expect "members" {
    alive = 3
  }
  expect "members" {
    alive      = 3
    throughout = "45s"
  }

  stop {}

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
