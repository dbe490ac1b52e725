# failed: deployment of version 1 is failed
# variant

scenario "deployment-reverted" {
  description = "the successful deployment of a revert does not count for the version that has failed"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "reverts.nomad.hcl"
  }
  expect "deployment" {
    job    = "reverts"
    within = "60s"
  }
  submit {
    job       = "reverts.nomad.hcl"
    variables = { seconds = "5", healthy_after = "60s" }
  }
  expect "version" {
    job    = "reverts"
    number = 1
    within = "10s"
  }
  # The revert must be there before the last step first looks.
  call {
    path   = "/v1/job/reverts/deployment"
    check  = { "JobVersion" = 2 }
    within = "60s"
  }
  expect "deployment" {
    job    = "reverts"
    within = "60s"
  }
}
