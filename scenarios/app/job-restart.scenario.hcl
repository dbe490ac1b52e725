# A part of `rehearse run app`. After these steps, it restarts the tasks of each of your groups that has one instance.

scenario "job-restart" {
  description = "with `--job`: a single instance is restarted, and comes back with its data"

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
