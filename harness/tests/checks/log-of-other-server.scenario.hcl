# failed: it was not logged

scenario "log-of-other-server" {
  description = "a server that is added to the only one joins it, and never leads"

  needs {
    servers = 1
    clients = 0
  }

  add_server {}
  expect "leader" {
    within = "30s"
  }
  expect "log" {
    on       = all(server)
    contains = "cluster leadership acquired"
    within   = "5s"
  }
  expect "log" {
    on       = "server-2"
    contains = "cluster leadership acquired"
    within   = "1s"
  }
}
