# passed
# variant

scenario "writer-hanging-server" {
  description = "the measurements show a server that hangs for longer than a write may take"

  needs {
    servers = 1
    clients = 1
  }

  start "writer" {
    rate = 1
  }
  hold {
    lasting = "500ms"
  }
  inject "pause" {
    on = all(server)
  }
  hold {
    lasting = "8s"
  }
  heal "pause" {}
  expect "leader" {
    within = "15s"
  }
  stop {}
  measure "write_gap_ms" {
    at_least = "7s"
  }
  measure "writes_failed" {
    at_least = 1
  }
  measure "writes_acknowledged" {
    at_most = 9
  }
  measure "write_ms_p50" {
    at_least = 400
  }
  measure "write_ms_p99" {
    at_least = 1000
  }
}
