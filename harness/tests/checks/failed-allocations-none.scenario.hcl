# failed: 0 failed
# nightly

scenario "failed-allocations-none" {
  description = "all allocations run"

  cluster {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }
  expect "failed_allocations" {
    job    = "whoami"
    count  = 1
    within = "2s"
  }
}
