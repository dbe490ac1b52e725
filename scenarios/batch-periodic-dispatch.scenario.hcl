# Jobs that finish: a batch job, a dispatched job, and a launched periodic job. Each must run exactly once.

scenario "batch-periodic-dispatch" {
  description = "batch, dispatched and periodic jobs succeed and run exactly once, even if their node is drained"

  needs {
    servers = 1
    clients = 3
  }

  submit {
    job = builtin.batch
  }
  expect "completed" {
    job         = "batch"
    allocations = 3
    measured_as = "batch_ms"
  }
  call {
    path   = "/v1/job/batch"
    check  = { "Status" = "dead", "Stop" = false }
    within = "15s"
  }

  submit {
    job = builtin.parameterized
  }
  dispatch {
    job     = "parameterized"
    meta    = { who = "me" }
    payload = "a letter"
  }
  dispatch {
    job   = "parameterized"
    meta  = { who = "all" }
    times = 5
  }
  expect "completed" {
    job         = "parameterized"
    allocations = 6
    measured_as = "dispatched_ms"
  }

  submit {
    job = builtin.yearly
  }
  call {
    method = "PUT"
    path   = "/v1/job/yearly/periodic/force"
  }
  expect "completed" {
    job         = "yearly"
    allocations = 1
    measured_as = "launched_ms"
  }

  # The parent jobs wait for the next launch.
  call {
    path  = "/v1/job/yearly"
    check = { "Status" = "running" }
  }
  call {
    path  = "/v1/job/parameterized"
    check = { "Status" = "running" }
  }

  # Finished work must not run again when its node is drained.
  drain {
    on       = any(client)
    deadline = "30s"
  }
  expect "drained" {
    nodes = 1
  }
  expect "completed" {
    job         = "batch"
    allocations = 3
    throughout  = "3s"
  }
  heal "drain" {}
  expect "nodes" {}
}
