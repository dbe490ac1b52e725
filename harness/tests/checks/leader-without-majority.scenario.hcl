# failed: one leader on all running servers: not within
# variant

scenario "leader-without-majority" {
  description = "a leader whose followers are dead still reports itself for a moment"

  needs {
    servers = 3
    clients = 1
  }

  inject "kill" {
    on = followers
  }
  expect "leader" {
    within = "3s"
  }
}
