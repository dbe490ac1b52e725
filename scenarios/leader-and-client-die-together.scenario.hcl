# The leader and a client die at the same time. The new leader does not know when the client last sent a
# heartbeat, so it gives every node 5 minutes (`failover_heartbeat_ttl`). Until then, the client's allocations
# are not replaced. This is how Nomad is designed, although a client that dies alone is replaced after 30 s.
# Takes about six minutes.

scenario "leader-and-client-die-together" {
  description = "the leader and a client die together: the client is reported as down only after 5 minutes, and then its work is replaced"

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

  parallel {
    inject "kill" {
      on = leader
    }
    inject "kill" {
      on = node_running("whoami")
    }
  }
  expect "leader" {
    within      = "15s"
    measured_as = "new_leader_ms"
  }

  # 300 s after the election of the new leader. 30 s are left for slow machines.
  expect "nodes" {
    ready      = 3
    throughout = "4m30s"
  }
  expect "nodes" {
    ready       = 2
    within      = "90s"
    measured_as = "noticed_ms"
  }
  expect "allocations" {
    job         = "whoami"
    running     = 3
    measured_as = "replaced_ms"
  }
  heal "kill" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}
  expect "nodes" {}
}
