# A system job runs on every node, also on nodes that join later.

scenario "system-job-and-new-client" {
  description = "a system job gets an instance on a node that joins later, and an instance is not replaced if its node dies"

  needs {
    servers = 1
    clients = 3
  }

  # A new leader notices the loss of a node only after its next heartbeat or after 5 minutes
  # (`failover_heartbeat_ttl`). The previous scenario may have ended with an election.
  wait_for_heartbeats {}

  inject "stop" {
    on = "client-3"
  }

  # A node sends a heartbeat every 10 to 20 s, and has 10 s of grace. So it is down after 10 to 30 s.
  expect "nodes" {
    ready  = 2
    within = "60s"
  }
  submit {
    job = builtin.everywhere
  }
  expect "allocations" {
    job     = "everywhere"
    running = 2
    nodes   = 2
  }

  heal "stop" {}

  # The node is ready after its first heartbeat. If the client finds no server, it tries again after 15 to 30
  # s.
  expect "nodes" {
    ready = 3
  }
  expect "allocations" {
    job         = "everywhere"
    running     = 3
    nodes       = 3
    measured_as = "placed_on_new_node_ms"
  }

  inject "kill" {
    on = "client-1"
  }
  expect "nodes" {
    ready  = 2
    within = "60s"
  }

  # The lost instance is not replaced, because every other node already has one.
  expect "allocations" {
    job     = "everywhere"
    running = 2
    nodes   = 2
  }
  expect "allocations" {
    job        = "everywhere"
    running    = 2
    nodes      = 2
    throughout = "3s"
  }
  heal "kill" {}
  expect "allocations" {
    job     = "everywhere"
    running = 3
    nodes   = 3
  }
}
