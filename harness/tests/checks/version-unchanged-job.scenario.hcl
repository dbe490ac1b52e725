# failed: is at version 0
# variant

scenario "version-unchanged-job" {
  description = "the same job makes no new version"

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
    job = "slow.nomad.hcl"
  }
  expect "version" {
    job    = "slow"
    number = 1
    within = "1s"
  }
}
