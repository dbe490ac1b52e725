# A client that is cut off keeps its tasks running. After a reboot, though, it starts a service's `raw_exec` task only once
# a server has confirmed that the allocation is still wanted. `disconnect` does not change that. So this passes as long
# as Nomad lacks what https://github.com/hashicorp/nomad/issues/24629 asks for.
#
# The tasks of system jobs start without a server. So do `docker` tasks whose containers still exist, by their `restart`.

scenario "client-reboots-offline" {
  description = "a client reboots while it is cut off: its `raw_exec` service stays down until it reaches a server, and then starts once"

  # The block `disconnect` needs Nomad 1.8.
  needs {
    nomad = ">= 1.8"
  }
  cluster {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.edge
  }
  expect "deployment" {
    job = "edge"
  }

  inject "detach" {
    on = "client-1"
  }
  expect "client_tasks" {
    job        = "edge"
    on         = "client-1"
    running    = 1
    starts     = 1
    throughout = "3s"
  }

  inject "kill" {
    on = "client-1"
  }
  heal "kill" {}
  expect "log" {
    on       = "client-1"
    contains = "waiting to contact server before restarting"
  }
  expect "client_tasks" {
    job        = "edge"
    on         = "client-1"
    running    = 0
    starts     = 1
    throughout = "10s"
  }

  # The client pauses between its attempts to register, and to fetch its allocations. That took about 50 s.
  heal "detach" {}
  expect "client_tasks" {
    job         = "edge"
    on          = "client-1"
    running     = 1
    starts      = 2
    measured_as = "task_back_ms"
  }
}
