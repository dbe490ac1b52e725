# failed: the tasks of 2 have not ended

scenario "allocations-two-copies" {
  description = "a job is started again while its old instance is still stopping"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job       = "slow.nomad.hcl"
    variables = { delay = "10s" }
  }
  expect "allocations" {
    job      = "slow"
    at_least = 1
    at_most  = 1
  }
  stop_job {
    job = "slow"
  }
  expect "allocations" {
    job        = "slow"
    at_most    = 1
    throughout = "1s"
  }
  submit {
    job = "slow.nomad.hcl"
  }
  expect "allocations" {
    job        = "slow"
    at_most    = 1
    throughout = "20s"
  }
}
