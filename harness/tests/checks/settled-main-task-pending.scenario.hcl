# failed: does not run its task `server`
# nightly

scenario "settled-main-task-pending" {
  description = "after a drain, the main task waits for its prestart task for ever"

  needs {
    servers = 1
    clients = 2
  }

  inject "ineligible" {
    on = "client-2"
  }
  submit {
    job       = "desk.nomad.hcl"
    variables = { stuck_on = "client-2" }
  }
  expect "settled" {
    within = "90s"
  }
  heal "ineligible" {}
  drain {
    on       = "client-1"
    deadline = "2s"
  }
  expect "placement" {
    job    = "desk"
    on     = "client-2"
    only   = true
    within = "60s"
  }
  expect "settled" {
    within = "15s"
  }
}
