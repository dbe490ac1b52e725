# passed
# variant

scenario "rollout-watch-one-by-one" {
  description = "the measurements show the instance that is being replaced"

  needs {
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
  start "rollout_watch" {
    job = "whoami"
  }
  submit {
    job = builtin.whoami-v2
  }
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }
  stop {}
  measure "healthy_least" {
    at_most = 2
  }
  measure "replacing_most" {
    at_least = 1
  }
}
