# Each zone in turn loses power, with all its servers and clients. A zone is the availability zone if that is
# known, and else the datacenter. The default cluster has three, with a server and a client in each.

scenario "zone-loss" {
  description = "each zone in turn loses power, with all its agents: the others lead and do its work, and everything recovers afterwards"
  tolerates   = "zone"

  incident {
    what = "The three servers were in only two datacentres, and the cluster lost its majority."
    link = "https://community.fly.io/t/major-outage-portmortem-2021-10-13/2834"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  # A new leader notices the loss of a node only after its next heartbeat or after 5 minutes
  # (`failover_heartbeat_ttl`). The previous scenario may have ended with an election.
  wait_for_heartbeats {}

  start "writer" {
    rate = var.writes
  }
  for_each {
    agents = zones

    inject "kill" {
      on = each
    }
    expect "leader" {
      within = "15s"
    }

    # A heartbeat every 10 to 20 s, and 10 s of grace. The last zone has the leader, and the new one waits for
    # up to 5 minutes.
    expect "service" {
      job         = "whoami"
      port        = "http"
      instances   = 3
      within      = "6m"
      measured_as = "service_again_ms"
    }
    heal "kill" {}

    # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
    expect "voters" {}
    expect "nodes" {}
    expect "allocations" {
      job     = "whoami"
      running = 3
    }
  }
  stop {}
}

variable "writes" {
  type        = number
  default     = 20
  description = "Writes per second through all servers."
}
