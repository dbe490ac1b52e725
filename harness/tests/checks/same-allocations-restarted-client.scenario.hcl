# failed: was restarted
# variant

scenario "same-allocations-restarted-client" {
  description = "the servers have not heard yet that a task has ended with its client"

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
  restart {
    on = all(client)
  }
  expect "same_allocations" {
    job     = "slow"
    running = 1
    within  = "60s"
  }
}
