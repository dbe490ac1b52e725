# passed
# note: `nowhere` waits for a node for its group `g`
# nightly

scenario "settled-after-client-tasks" {
  description = "the client has no task of a job that runs nowhere"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "nowhere.nomad.hcl"
  }
  expect "client_tasks" {
    job     = "nowhere"
    on      = "client-1"
    running = 0
    within  = "30s"
  }
  expect "settled" {
    within = "30s"
  }
}
