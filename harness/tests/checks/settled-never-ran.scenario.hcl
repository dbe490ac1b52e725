# failed: has never run an allocation; Nomad cannot place `nowhere.g`: 0 nodes evaluated

scenario "settled-never-ran" {
  description = "a service names a datacenter that has no client"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "nowhere.nomad.hcl"
  }
  expect "settled" {
    within = "2s"
  }
}
