# passed

scenario "load-stopped-instance" {
  description = "requests that fail while Nomad stops their instance are counted"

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
    job      = "whoami"
    port     = "http"
    rate     = 30
    tolerant = true
  }
  signal {
    job    = "whoami"
    signal = "SIGSTOP"
  }
  hold {
    lasting = "500ms"
  }
  stop_job {
    job = "whoami"
  }
  hold {
    lasting = "2s"
  }
  stop {}
  measure "requests_lost" {
    at_least = 1
  }
}
