# failed: no task has written it
# nightly

scenario "task-output-missing" {
  description = "the tasks write something else"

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
  expect "task_output" {
    job      = "whoami"
    contains = "fatal"
    within   = "2s"
  }
}
