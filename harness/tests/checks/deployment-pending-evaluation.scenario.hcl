# failed: Nomad retries an evaluation that went to a lost server only after 60 s
# nightly

scenario "deployment-pending-evaluation" {
  description = "an evaluation stays pending after the loss of a server"

  needs {
    servers = 3
    clients = 1
  }

  call {
    method = "PUT"
    path   = "/v1/operator/scheduler/configuration"
    body   = { PauseEvalBroker = true }
  }
  inject "kill" {
    on = follower
  }
  submit {
    job = "slow.nomad.hcl"
  }
  expect "deployment" {
    job    = "slow"
    within = "3s"
  }
}
