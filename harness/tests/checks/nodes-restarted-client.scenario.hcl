# passed

scenario "nodes-restarted-client" {
  description = "no client starts and registers within 100 ms"

  needs {
    servers = 1
    clients = 1
  }

  restart {
    on = all(client)
  }
  expect "nodes" {
    within      = "60s"
    measured_as = "nodes_again_ms"
  }
  measure "nodes_again_ms" {
    at_least = "100ms"
  }
}
