# failed: client-1
# variant

scenario "allocations-paused-client" {
  description = "the servers still list what runs on a paused client"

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
  inject "pause" {
    on = all(client)
  }
  expect "allocations" {
    job     = "slow"
    running = 1
    within  = "2s"
  }
}
