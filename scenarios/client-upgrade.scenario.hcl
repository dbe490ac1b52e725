# Clients are upgraded one after the other. Each restart takes less than `heartbeat_grace` (10 s), so no node
# is reported as lost, and no allocation moves. In a container, tasks end with their agent and start again on
# the same node. Under systemd, they would keep running.

scenario "client-upgrade" {
  description = "the clients are upgraded one after the other: each keeps its node ID and its allocations"

  incident {
    what = "A client was restarted, and its allocations were lost."
    link = "https://github.com/hashicorp/nomad/issues/9705"
  }

  # A restart of a container takes a second or two, and must stay below `heartbeat_grace`.
  needs {
    max_time_scale = 1
  }

  submit {
    job = builtin.whoami
  }

  # The job's `update` block starts one instance at a time, each healthy after 1 s. The rest is for slow
  # machines.
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }

  for_each {
    agents = all(client)

    upgrade {
      on = each
    }

    # A client registers again at once. If the first attempt fails, it tries again after 15 to 30 s.
    expect "nodes" {
      within = "60s"
    }
    expect "same_allocations" {
      job      = "whoami"
      running  = 3
      restarts = true
      within   = "60s"
    }
  }

  # Long enough for Nomad to notice a missing node: a heartbeat every 10 to 20 s, and 10 s of grace.
  hold {
    lasting = "30s"
  }
  expect "same_allocations" {
    job      = "whoami"
    running  = 3
    restarts = true
    within   = "60s"
  }
}
