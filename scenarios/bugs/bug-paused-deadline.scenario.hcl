scenario "bug-paused-deadline" {
  description = "a paused deployment does not miss its progress deadline"

  incident {
    what = "A paused deployment failed at its progress deadline. Seen in 1.11.3."
    link = "https://github.com/hashicorp/nomad/pull/27804"
  }

  needs {
    capabilities = ["real-nomad"]
  }
  cluster {
    servers = 1
    clients = 1
  }

  submit {
    job = "paused.nomad.hcl"
  }
  expect "deployment" {
    job = "paused"
  }
  submit {
    job       = "paused.nomad.hcl"
    variables = { version = "2" }
  }
  pause_deployment {
    job = "paused"
  }
  expect "deployment" {
    job    = "paused"
    status = "failed"
    never  = "30s"
  }
}
