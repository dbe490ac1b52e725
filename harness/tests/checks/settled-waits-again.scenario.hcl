# passed
# note: `sleep` waits for a node for its group `g`; Nomad cannot place
# nightly

scenario "settled-waits-again" {
  description = "a job that has run finds no node for its next version"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "sleep.nomad.hcl"
  }
  expect "settled" {
    within = "60s"
  }
  inject "ineligible" {
    on = "client-1"
  }
  submit {
    job       = "sleep.nomad.hcl"
    variables = { seconds = "3601" }
  }
  expect "settled" {
    within = "60s"
  }
}
