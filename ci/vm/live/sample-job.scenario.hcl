# The limits are long because the processor is emulated.

scenario "sample-job" {
  description = "a built-in job answers requests on a client that has only the driver `exec`"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job    = "whoami"
    within = "10m"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
    within    = "2m"
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = 2
  }
  hold {
    lasting = "10s"
  }
  stop {}

  measure "requests_lost" {
    at_most = 0
  }
}
