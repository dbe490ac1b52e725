# A client loses the connection to its servers, and its allocations are replaced. When it is back, it must
# stop the old ones. Otherwise the service would have too many instances.

scenario "client-reconnects" {
  description = "a client loses its servers: its allocations are replaced; when it is back, the old ones stop and it accepts work again"

  needs {
    servers = 1
    clients = 3
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }

  # A new leader notices the loss of a node only after its next heartbeat or after 5 minutes
  # (`failover_heartbeat_ttl`). The previous scenario may have ended with an election.
  wait_for_heartbeats {}

  inject "detach" {
    on = node_running("whoami")
  }

  # A node sends a heartbeat every 10 to 20 s, and has 10 s of grace (`heartbeat_grace`). So it is down after
  # 10 to 30 s.
  expect "nodes" {
    within      = "60s"
    measured_as = "node_down_ms"
  }
  expect "allocations" {
    job         = "whoami"
    running     = 3
    measured_as = "replaced_ms"
  }

  heal "detach" {}

  # A client repeats a failed heartbeat after 1 to 30 s.
  expect "nodes" {
    measured_as = "node_ready_again_ms"
  }

  # The old allocations stop, and the three new ones keep running.
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }
  expect "allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
  }
}
