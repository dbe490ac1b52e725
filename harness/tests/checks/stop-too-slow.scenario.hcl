# failed: had not ended 2 s after SIGTERM, and was killed
# options: --set leave_on_terminate=true --set client.drain_on_shutdown.deadline=60s
# nightly

scenario "stop-too-slow" {
  description = "a client that drains itself needs more time than it gets"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job       = "slow.nomad.hcl"
    variables = { delay = "12s" }
  }
  expect "deployment" {
    job    = "slow"
    within = "90s"
  }
  inject "stop" {
    on     = all(client)
    within = "2s"
  }
}
