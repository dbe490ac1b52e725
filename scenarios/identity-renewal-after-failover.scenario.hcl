# Clients identify themselves with tokens that are valid for a day, and get new ones in the last third of that
# time. After a failover, the new leader must continue to renew them. If it does not, everything looks healthy
# until the tokens expire. Then all clients are refused at once.

scenario "identity-renewal-after-failover" {
  description = "a day and a half passes after a failover: the new leader renews the clients' identities, and no client is rejected"

  incident {
    what = "Node identities were not renewed, and a day later all clients were down at once."
    link = "https://github.com/hashicorp/nomad/issues/27763"
  }

  incident {
    what = "Hours after an election, the servers refused the heartbeats of all clients."
    link = "https://github.com/hashicorp/nomad/issues/28555"
  }

  # Node identities need Nomad 1.11.
  needs {
    nomad = ">= 1.11"
  }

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
  heal "kill" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}

  # After 17 of 24 hours, less than a third of the time is left. Each client sends a heartbeat within 20 s, and
  # gets a new identity.
  skip_time {
    by = "17h"
  }
  expect "nodes" {
    throughout = "30s"
  }

  # After 34 hours, the first identities have expired. A node is down 10 to 30 s after the last accepted
  # heartbeat.
  skip_time {
    by = "17h"
  }
  expect "nodes" {
    throughout = "60s"
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
  }
}
