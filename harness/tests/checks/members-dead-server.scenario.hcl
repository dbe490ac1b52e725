# failed: failed
# nightly

scenario "members-dead-server" {
  description = "gossip notices a dead server"

  needs {
    servers = 3
    clients = 1
  }

  inject "kill" {
    on = follower
  }
  expect "members" {
    alive      = 3
    throughout = "90s"
  }
}
