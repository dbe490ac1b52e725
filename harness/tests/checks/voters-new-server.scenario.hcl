# failed: all healthy voters: not within
# nightly

scenario "voters-new-server" {
  description = "a server without its data has the name of a voter, but gets a vote only after 10 s"

  needs {
    servers = 3
    clients = 1
  }

  inject "wipe" {
    on = follower
  }
  heal "wipe" {}
  expect "voters" {
    within = "8s"
  }
}
