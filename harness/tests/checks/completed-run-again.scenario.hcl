# passed

scenario "completed-run-again" {
  description = "a batch task that was killed runs again, and to its end"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "sleep.nomad.hcl"
  }
  expect "allocations" {
    job     = "sleep"
    running = 1
    within  = "60s"
  }
  stop_job {
    job = "sleep"
  }
  expect "allocations" {
    job     = "sleep"
    running = 0
    within  = "30s"
  }
  submit {
    job       = "sleep.nomad.hcl"
    variables = { seconds = "0" }
  }
  expect "completed" {
    job         = "sleep"
    allocations = 1
    within      = "30s"
  }
}
