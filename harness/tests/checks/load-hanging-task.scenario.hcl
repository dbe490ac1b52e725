# failed: of the requests to `whoami` failed
# variant

scenario "load-hanging-task" {
  description = "one instance does not answer"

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
  start "load" {
    job  = "whoami"
    port = "http"
    rate = 20
  }
  signal {
    job    = "whoami"
    signal = "SIGSTOP"
  }
  hold {
    lasting = "1s"
  }
  stop {}
}
