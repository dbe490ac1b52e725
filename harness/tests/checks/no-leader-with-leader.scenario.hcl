# failed: as leader

scenario "no-leader-with-leader" {
  description = "the server leads"

  needs {
    servers = 1
    clients = 1
  }

  expect "no_leader" {
    within = "1s"
  }
}
