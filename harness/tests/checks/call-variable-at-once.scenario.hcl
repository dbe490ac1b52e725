# passed

scenario "call-variable-at-once" {
  description = "a cluster that is ready has a root key"

  needs {
    servers = 1
    clients = 1
  }

  call {
    method = "PUT"
    path   = "/v1/var/app/settings"
    body   = { Items = { colour = "green" } }
  }
}
