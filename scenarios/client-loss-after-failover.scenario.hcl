# A client crashes some time after a failover. The new leader must notice missing heartbeats, too. There were
# clusters that looked healthy after a failover, but no longer noticed lost clients.

scenario "client-loss-after-failover" {
  description = "a client crashes after a failover: the new leader notices it, and its allocations run elsewhere"

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  inject "kill" {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }

  # A new leader notices the loss of a node only after its next heartbeat or after 5 minutes
  # (`failover_heartbeat_ttl`).
  wait_for_heartbeats {}

  inject "kill" {
    on = node_running("whoami")
  }

  # A node is down 10 to 30 s after its last heartbeat.
  expect "nodes" {
    within      = "60s"
    measured_as = "node_down_ms"
  }
  expect "allocations" {
    job         = "whoami"
    running     = 3
    measured_as = "replaced_ms"
  }

  heal "kill" {}
  expect "voters" {}
  expect "nodes" {}
}
