scenario "reads" {
  description = "the job is in Consul's catalog, and has the given values and made-up ones for the rest"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "reader.nomad.hcl"
  }
  expect "service" {
    job       = "reader"
    port      = "http"
    instances = 1
    version   = "SESAME made-up blue made-up"
    within    = "60s"
  }
  expect "consul_services" {
    job    = "reader"
    within = "60s"
  }
}
