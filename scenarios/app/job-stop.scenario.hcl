# The last part of the test of a changed job. After these steps, it stops one allocation of each group, under requests.

scenario "job-stop" {
  description = "with `--job`: an allocation is stopped, loses no request, and comes back with its data"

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
