# failed: it got a response

scenario "call-not-refused" {
  description = "a valid certificate is accepted"

  needs {
    servers = 1
    clients = 1
  }

  call {
    path    = "/v1/status/leader"
    refused = true
  }
}
