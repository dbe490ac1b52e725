# failed: 0 registered
# nightly

scenario "registered-none" {
  description = "the job has no such service"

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
  expect "registered" {
    service   = "other"
    instances = 3
    within    = "2s"
  }
}
