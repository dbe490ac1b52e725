# failed: no response within
# variant

scenario "service-hanging-task" {
  description = "Nomad considers a task healthy that does not answer"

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
  signal {
    job    = "whoami"
    signal = "SIGSTOP"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    within    = "5s"
  }
}
