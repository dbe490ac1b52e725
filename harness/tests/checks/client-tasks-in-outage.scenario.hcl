# failed: `t` of `talks.g[0]` on `client-1` does not run after 1 start
# variant

scenario "client-tasks-in-outage" {
  description = "a task outlives the only server, but does not start again after a reboot of its client"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "talks.nomad.hcl"
  }
  expect "allocations" {
    job     = "talks"
    running = 1
    within  = "60s"
  }
  inject "kill" {
    on = all(server)
  }
  expect "client_tasks" {
    job        = "talks"
    on         = "client-1"
    running    = 1
    starts     = 1
    throughout = "1s"
  }
  inject "stop" {
    on = "client-1"
  }
  heal "stop" {}
  expect "log" {
    on       = "client-1"
    contains = "waiting to contact server"
    within   = "60s"
  }
  expect "client_tasks" {
    job     = "talks"
    on      = "client-1"
    running = 1
    starts  = 1
    within  = "1s"
  }
}
