# passed

scenario "call-after-wipe" {
  description = "the only server has lost its data, and knows our token again"

  needs {
    servers = 1
    clients = 0
  }

  inject "wipe" {
    on = "server-1"
  }
  heal "wipe" {}
  call {
    path = "/v1/nodes"
  }
}
