scenario "agent-alone" {
  description = "tasks outlive their agent, but not their machine"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = 20
  }
  inject "stop" {
    on         = "client-1"
    keep_tasks = true
  }
  hold {
    lasting = "1s"
  }
  heal "stop" {}
  expect "nodes" {
    within = "60s"
  }
  upgrade {
    on         = "client-1"
    keep_tasks = true
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "2s"
  }
  stop {}

  restart {
    on = "client-1"
  }
  expect "leader" {
    within = "60s"
  }
  expect "same_allocations" {
    job     = "whoami"
    running = 3
    never   = "1s"
  }
}
