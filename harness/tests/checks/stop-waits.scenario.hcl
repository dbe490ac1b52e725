# passed
# options: --set leave_on_terminate=true --set client.drain_on_shutdown.deadline=60s
# nightly

scenario "stop-waits" {
  description = "a client gets the time to drain itself"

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
    on = all(client)
  }
  call {
    path   = "/v1/job/slow/allocations"
    check  = { "[0].ClientStatus" = "complete" }
    within = "2s"
  }
}
