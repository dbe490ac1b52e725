scenario "container" {
  description = "a container runs, and runs again after its client was killed"

  cluster {
    servers = 1
    clients = 1
  }

  submit {
    job = "sleep.nomad.hcl"
  }
  expect "allocations" {
    job     = "sleep"
    running = 1
    within  = "10m"
  }
  inject "kill" {
    on = "client-1"
  }
  heal "kill" {}
  expect "allocations" {
    job     = "sleep"
    running = 1
    within  = "10m"
  }
}
