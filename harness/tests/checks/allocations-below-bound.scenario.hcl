# failed: at least 1 allocation of `slow` running
# nightly

scenario "allocations-below-bound" {
  description = "a drain stops the only instance"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "slow.nomad.hcl"
  }
  expect "allocations" {
    job      = "slow"
    at_least = 1
  }
  parallel {
    drain {
      on    = all(client)
      force = true
    }
    expect "allocations" {
      job        = "slow"
      at_least   = 1
      throughout = "60s"
    }
  }
}
