# failed: version 1 has no allocation
# variant

scenario "same-allocations-old-version" {
  description = "the newest version cannot be placed"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "slow.nomad.hcl"
  }
  expect "deployment" {
    job    = "slow"
    within = "90s"
  }
  submit {
    job       = "slow.nomad.hcl"
    variables = { memory = 4000000 }
  }
  expect "same_allocations" {
    job     = "slow"
    running = 1
    within  = "2s"
  }
}
