# After the servers, the clients are upgraded one after the other, as under systemd: tasks keep running, and the new
# agent attaches to them. Each restart takes less than `heartbeat_grace` (10 s), so no node is reported as lost.

scenario "client-upgrade" {
  description = "the clients are upgraded in place, one after the other: each keeps its node ID and its running tasks, and no request is lost"

  incident {
    what = "A client was restarted, and its allocations were lost."
    link = "https://github.com/hashicorp/nomad/issues/9705"
  }

  # A restart of an agent takes a second or two, and must stay below `heartbeat_grace`.
  needs {
    max_time_scale = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  # Nomad does not support clients that are newer than their servers.
  upgrade {
    on = all(server)
  }
  expect "leader" {}
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  for_each {
    agents = all(client)

    upgrade {
      on         = each
      keep_tasks = true
    }
  }

  expect "nodes" {}

  # Long enough for Nomad to notice a missing node: a heartbeat every 10 to 20 s, and 10 s of grace.
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "30s"
  }

  stop {}
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service."
}
