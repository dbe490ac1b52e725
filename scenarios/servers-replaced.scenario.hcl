# All servers are replaced by new machines, one after the other, e.g. for a new machine image. In the end, none of
# the servers is left that the clients knew when they started. So the clients must learn the new ones' addresses
# in time.

scenario "servers-replaced" {
  description = "every server is replaced by a new machine with another name and address: there are three voters after each step, and the clients find the new servers"

  incident {
    what = "Servers were added, replaced and removed. The cluster was split, and its secrets were lost."
    link = "https://hazelweakly.me/blog/mother-of-all-outages/"
  }

  incident {
    what = "A cluster went from four servers to one and back to three, and had no leader."
    link = "https://github.com/hashicorp/nomad/pull/4702"
  }

  incident {
    what = "A server was replaced, and the clients never found the new one."
    link = "https://github.com/hashicorp/nomad/issues/23541"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  for_each {
    agents = followers

    replace {
      on = each
    }

    # The new server gets a vote after `server_stabilization_time` (10 s), at autopilot's next check (every 10 s).
    # Gossip reports the old one as failed after 30 to 45 s. Because there are four voters, autopilot then
    # removes it.
    expect "voters" {
      measured_as = "replaced_ms"
    }

    # A new server with `bootstrap_expect` first asks the others whether there is a cluster. If it asks the dead one,
    # it tries for 63 s. Meanwhile it has a vote, but may answer "No cluster leader" to every client.
    call {
      at     = each
      path   = "/v1/jobs"
      within = "90s"
    }
  }
  replace {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
  expect "voters" {
    measured_as = "replaced_ms"
  }

  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
  }
  stop {}

  # A new leader notices the loss of a node only after 5 minutes (`failover_heartbeat_ttl`), so all nodes look
  # ready. To see whether the clients have found the new servers, give them more work.
  scale {
    job   = "whoami"
    group = "web"
    count = 6
  }
  expect "allocations" {
    job         = "whoami"
    running     = 6
    measured_as = "followed_ms"
  }

  measure "requests_lost" {
    at_most = 0
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
