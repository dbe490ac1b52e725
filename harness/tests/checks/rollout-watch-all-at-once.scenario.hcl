# failed: healthy instances of `whoami.web`, but there must be 2
# variant

scenario "rollout-watch-all-at-once" {
  description = "a forced drain stops all instances at once"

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
  drain {
    on    = all(client)
    force = true
  }
  expect "drained" {
    nodes  = 1
    within = "30s"
  }
  stop {}
}
