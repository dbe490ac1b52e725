# The limits are long because the processor is emulated. There, the three chroots of `whoami` miss its deadline.

scenario "sample-job" {
  description = "a built-in job answers requests on a client that has only the driver `exec`"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.everywhere
  }
  expect "service" {
    job       = "everywhere"
    port      = "http"
    instances = 1
    version   = "1"
    within    = "10m"
  }

  start "load" {
    job  = "everywhere"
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
