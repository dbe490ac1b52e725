# A client that runs part of a service crashes. Nomad notices it only by its missing heartbeats. Then its
# allocations run elsewhere.

scenario "client-loss" {
  description = "a client crashes: its node is reported as down, its allocations run elsewhere, and the node becomes ready again"

  needs {
    servers = 1
    clients = 2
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

  inject "kill" {
    on = node_running("whoami")
  }

  # A node sends a heartbeat every 10 to 20 s, and has 10 s of grace (`heartbeat_grace`). So it is down after
  # 10 to 30 s.
  expect "nodes" {
    within      = "60s"
    measured_as = "node_down_ms"
  }

  # Lost allocations are replaced at once, and their tasks start quickly.
  expect "allocations" {
    job         = "whoami"
    running     = 3
    measured_as = "replaced_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }

  heal "kill" {}

  # The client registers with its old ID, and is ready after its first heartbeat. If it finds no server, it
  # tries again after 15 to 30 s.
  expect "nodes" {
    measured_as = "node_ready_again_ms"
  }
  expect "allocations" {
    job     = "whoami"
    running = 3
  }
}
