# failed: the scheduler has not seen the last change
# nightly

scenario "allocations-unseen-change" {
  description = "the scheduler has not seen yet that the job was stopped"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "slow.nomad.hcl"
  }
  expect "deployment" {
    job    = "slow"
    within = "90s"
  }
  call {
    method = "PUT"
    path   = "/v1/operator/scheduler/configuration"
    body   = { PauseEvalBroker = true }
  }
  stop_job {
    job = "slow"
  }
  expect "allocations" {
    job     = "slow"
    running = 1
    within  = "2s"
  }
}
