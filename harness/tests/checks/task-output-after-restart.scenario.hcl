# passed
# no note: has passed, but
# nightly

scenario "task-output-after-restart" {
  description = "a task writes the text again after a restart of its client, in the same allocation"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }
  restart {
    on = "client-1"
  }
  expect "task_output" {
    job      = "whoami"
    contains = "listening on port"
  }
}
