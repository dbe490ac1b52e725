scenario "bug-restart-block-ignored" {
  description = "after an update to `attempts = 0`, a task that crashes is not restarted"

  incident {
    what = "A changed `restart` block had no effect. Seen in 1.7.7, 1.9.7 and 1.11.3."
    link = "https://github.com/hashicorp/nomad/issues/20011"
  }

  needs {
    capabilities = ["real-nomad"]
  }
  cluster {
    servers = 1
    clients = 1
  }

  submit {
    job = "policy.nomad.hcl"
  }
  expect "deployment" {
    job = "policy"
  }
  submit {
    job       = "policy.nomad.hcl"
    variables = { attempts = 0 }
  }
  expect "deployment" {
    job = "policy"
  }
  signal {
    job    = "policy"
    signal = "SIGKILL"
  }
  expect "failed_allocations" {
    job    = "policy"
    count  = 1
    within = "10s"
  }
}
