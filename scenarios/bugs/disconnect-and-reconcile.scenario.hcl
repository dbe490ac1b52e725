# A node with a bad connection is away for longer than a heartbeat. Its job allows it to come back
# (`disconnect`). Meanwhile, replacements run elsewhere. When the node returns, the originals stay and the
# replacements stop.

scenario "disconnect-and-reconcile" {
  description = "a client is disconnected and comes back: replacements run meanwhile, then they stop and the original allocations continue"

  incident {
    what = "When a disconnected client came back, one more allocation was started and stopped at once."
    link = "https://github.com/hashicorp/nomad/issues/12680"
  }

  incident {
    what = "After a client had been disconnected, allocations stayed in a state that never ended."
    link = "https://github.com/hashicorp/nomad/issues/19729"
  }

  incident {
    what = "When a client was disconnected, work was started again against the job's own rules."
    link = "https://github.com/hashicorp/nomad/issues/16515"
  }

  # It depends on chance, so the scenario fails only in some runs on these versions.
  incident {
    what = "When a client came back, Nomad 1.9.1 to 1.10.1 kept the replacement, and could stop a healthy allocation on another node instead."
    link = "https://github.com/hashicorp/nomad/pull/25799"
  }

  # The block `disconnect` needs Nomad 1.8.
  needs {
    nomad = ">= 1.8"
  }

  submit {
    job = builtin.whoami-disconnect
  }
  expect "deployment" {
    job = "whoami"
  }

  # A new leader notices the loss of a node only after its next heartbeat or after 5 minutes
  # (`failover_heartbeat_ttl`). The previous scenario may have ended with an election.
  wait_for_heartbeats {}

  inject "detach" {
    on = node_running("whoami")
  }

  # A heartbeat every 10 to 20 s, and 10 s of grace.
  expect "nodes" {
    within = "60s"
  }

  # Nomad replaces a disconnected allocation like a failed one: after the `reschedule` delay, 30 s for a service.
  expect "allocations" {
    job     = "whoami"
    running = 3
    nodes   = 2
  }
  heal "detach" {}

  # A client repeats a failed heartbeat after 1 to 30 s.
  expect "nodes" {}
  expect "same_allocations" {
    job         = "whoami"
    running     = 3
    measured_as = "reconciled_ms"
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "10s"
  }
}
