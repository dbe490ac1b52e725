# failed: has never run an allocation
# nightly

scenario "settled-expected-stop" {
  description = "nothing ran while the job was stopped, which says nothing about its next version"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "nowhere.nomad.hcl"
  }
  stop_job {
    job = "nowhere"
  }
  expect "allocations" {
    job     = "nowhere"
    running = 0
    within  = "30s"
  }
  submit {
    job = "nowhere.nomad.hcl"
  }
  expect "settled" {
    within = "3s"
  }
}
