# failed: 1 ended with its client
# variant

scenario "allocations-dead-client" {
  description = "the servers have not noticed yet that the client is dead"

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
  inject "kill" {
    on = all(client)
  }
  expect "allocations" {
    job     = "slow"
    running = 1
    within  = "2s"
  }
}
