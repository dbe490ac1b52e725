# passed
# no note: has passed, but
# nightly

scenario "settled-in-soak" {
  description = "a saved soak accepts a group that has never run"

  needs {
    servers = 1
    clients = 1
  }

  inject "ineligible" {
    on = "client-1"
  }
  sample_job {
    job = "web"
  }
  expect "settled" {
    within     = "75s"
    keep_going = true
  }
}
