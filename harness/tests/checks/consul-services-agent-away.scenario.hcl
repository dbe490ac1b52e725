# failed: runs, but is not a healthy `whoami` in Consul
# nightly

scenario "consul-services-agent-away" {
  description = "instances run, but their Consul agent has left the catalog"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.whoami-consul
  }
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }
  expect "consul_services" {
    job    = "whoami"
    within = "30s"
  }
  inject "stop" {
    on = consul_beside("whoami")
  }
  expect "consul_services" {
    job    = "whoami"
    within = "5s"
  }
}
