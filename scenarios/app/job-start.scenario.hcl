# The first part of `rehearse job test` and `run app`. A job that cannot start gets no further run.

scenario "job-start" {
  description = "the jobs start, become healthy and respond"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
  }
}
