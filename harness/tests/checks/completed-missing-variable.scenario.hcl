# failed: (pending): Missing: nomad.var
# nightly

scenario "completed-missing-variable" {
  description = "the launch of a periodic job waits for a variable"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "waiting.nomad.hcl"
  }
  force_periodic {
    job = "waiting"
  }
  expect "completed" {
    job         = "waiting"
    allocations = 1
    within      = "10s"
  }
}
