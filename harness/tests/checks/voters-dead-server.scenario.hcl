# failed: 3 healthy voters: not within
# variant

scenario "voters-dead-server" {
  description = "autopilot has not noticed yet that a server is dead"

  needs {
    servers = 3
    clients = 1
  }

  inject "kill" {
    on = follower
  }
  expect "voters" {
    healthy = 3
    within  = "3s"
  }
}
