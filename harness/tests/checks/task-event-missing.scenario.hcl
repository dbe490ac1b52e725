# failed: the newest events are
# nightly

scenario "task-event-missing" {
  description = "no task has restarted"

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
  expect "task_event" {
    job      = "whoami"
    contains = "Restarting"
    within   = "2s"
  }
}
