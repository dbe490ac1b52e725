# All clients are restarted at the same time, e.g. for a new configuration. Afterwards, everything must run on
# the same nodes as before, and nothing may run twice.

scenario "all-clients-restart" {
  description = "all clients are restarted at once: each allocation comes back on its node, and none is placed a second time"

  incident {
    what = "Clients were restarted, and their allocations were lost."
    link = "https://github.com/hashicorp/nomad/issues/9705"
  }

  incident {
    what = "All machines were restarted, and more instances ran than the job asked for."
    link = "https://github.com/hashicorp/nomad/issues/5921"
  }

  # A restart of a container takes a second or two, and must stay below `heartbeat_grace`.
  needs {
    max_time_scale = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  restart {
    on = all(client)
  }

  # Long enough for Nomad to notice a missing node: a heartbeat every 10 to 20 s, and 10 s of grace.
  hold {
    lasting = "30s"
  }
  expect "nodes" {}
  expect "same_allocations" {
    job      = "whoami"
    running  = 3
    restarts = true
  }
}
