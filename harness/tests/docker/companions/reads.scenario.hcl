scenario "reads" {
  description = "the job is in Consul's catalog, and has the given secret and made-up keys"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job       = "reader.nomad.hcl"
    variables = { submitted_by = "scenario" }
  }
  expect "service" {
    job       = "reader"
    port      = "http"
    instances = 1
    version   = "SESAME ali facade0123456789abcdef0123456789 facade0123456789abcdef0123456789"
    within    = "60s"
  }
  expect "consul_services" {
    job    = "reader"
    within = "60s"
  }
}
