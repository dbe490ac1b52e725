# passed
# no note: has passed, but
# nightly

scenario "settled-expected-wait" {
  description = "the scenario says that its job runs nowhere"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "nowhere.nomad.hcl"
  }
  expect "allocations" {
    job     = "nowhere"
    running = 0
    within  = "30s"
  }
  expect "settled" {
    within = "30s"
  }
}
