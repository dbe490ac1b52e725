# A part of `rehearse run app`. After these steps, your templates write one more line, which is empty.

scenario "job-template" {
  description = "with `--job`: templates change, and their tasks survive their `change_mode`"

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
