# passed
# variant

scenario "allocations-in-own-networks" {
  description = "tasks start on a cluster of processes that have networks of their own"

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
  inject "isolate" {
    on = all(client)
  }
  heal "isolate" {}
}
