scenario "serves" {
  description = "a job runs, and answers requests"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    within    = "90s"
  }
}
