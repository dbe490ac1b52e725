scenario "bug-service-dropped" {
  description = "a node misses its heartbeats, and returns before its work has moved: its service is still registered"

  incident {
    what = "A node came back without its services. Seen in 1.9.7, not in 1.11.3."
    link = "https://github.com/hashicorp/nomad/issues/16983"
  }

  needs {
    capabilities = ["real-nomad"]
  }
  cluster {
    servers = 1
    clients = 1
    set     = { "server.heartbeat_grace" = "3s", "server.min_heartbeat_ttl" = "2s" }
  }

  submit {
    job = "listed.nomad.hcl"
  }
  expect "deployment" {
    job = "listed"
  }
  expect "registered" {
    service   = "listed"
    instances = 1
  }

  # A busy scheduler would be late, too.
  call {
    method = "PUT"
    path   = "/v1/operator/scheduler/configuration"
    body   = { PauseEvalBroker = true }
  }
  inject "pause" {
    on = "client-1"
  }
  expect "nodes" {
    ready = 0
  }
  heal "pause" {}
  expect "nodes" {}
  call {
    method = "PUT"
    path   = "/v1/operator/scheduler/configuration"
    body   = { PauseEvalBroker = false }
  }
  expect "same_allocations" {
    job        = "listed"
    running    = 1
    throughout = "3s"
  }
  expect "registered" {
    service   = "listed"
    instances = 1
    within    = "15s"
  }
}
