# failed: deployment of version 1 is running

scenario "deployment-old-version" {
  description = "only the deployment of the version before was successful"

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
  submit {
    job       = "slow.nomad.hcl"
    variables = { memory = 4000000 }
  }
  expect "deployment" {
    job    = "slow"
    within = "3s"
  }
}
