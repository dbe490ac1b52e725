# passed
# variant

scenario "load-hanging-client" {
  description = "the measurements show a client that hangs with all instances"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }
  inject "pause" {
    on = all(client)
  }
  start "load" {
    job      = "whoami"
    port     = "http"
    rate     = 10
    tolerant = true
  }
  hold {
    lasting = "3s"
  }
  heal "pause" {}
  stop {}
  measure "requests_lost" {
    at_least = 5
  }
  measure "requests_answered" {
    at_most = 25
  }
  measure "service_gap_ms" {
    at_least = "2500ms"
  }
  measure "request_ms_p50" {
    at_least = 500
  }
  measure "request_ms_p99" {
    at_least = 1500
  }
}
