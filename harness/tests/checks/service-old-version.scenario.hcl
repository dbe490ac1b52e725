# failed: responds as version `1`

scenario "service-old-version" {
  description = "the instances are of another version"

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
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "2"
    within    = "1s"
  }
}
