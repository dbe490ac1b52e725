# failed: `client-1` is ready and ineligible

scenario "node-ineligible" {
  description = "a node takes no new work"

  needs {
    servers = 1
    clients = 1
  }

  expect "node" {
    on       = "client-1"
    eligible = true
    within   = "5s"
  }
  inject "ineligible" {
    on = "client-1"
  }
  expect "node" {
    on       = last
    eligible = true
    within   = "1s"
  }
}
