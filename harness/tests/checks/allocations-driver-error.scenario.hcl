# failed: /no/such/program
# variant

scenario "allocations-driver-error" {
  description = "the driver cannot start the task"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "missing.nomad.hcl"
  }
  expect "allocations" {
    job     = "missing"
    running = 1
    within  = "5s"
  }
}
