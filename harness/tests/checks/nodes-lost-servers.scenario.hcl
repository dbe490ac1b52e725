# failed: with a new heartbeat from each
# nightly

scenario "nodes-lost-servers" {
  description = "a new leader lists a node as ready for 5 minutes, although its client knows only the old address"

  needs {
    servers = 3
    clients = 1
  }

  readdress {
    on = all(server)
  }
  recover_peers {}
  expect "leader" {
    within = "60s"
  }
  expect "nodes" {
    within = "5s"
  }
}
