scenario "client-dies" {
  description = "a client dies, and no request is lost"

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
    rate     = 50
    tolerant = true
  }
  inject "kill" {
    on = any(client)
  }
  hold {
    lasting = "3s"
  }
  stop {}
  measure "requests_lost" {
    at_most = 0
  }
}
