scenario "bug-not-stopped-when-cut-off" {
  description = "a client that is cut off stops its tasks after `stop_on_client_after`"

  incident {
    what = "Tasks kept running in spite of `stop_on_client_after`. Seen in 1.9.7, not in 1.11.3."
    link = "https://github.com/hashicorp/nomad/issues/24679"
  }

  needs {
    capabilities = ["real-nomad"]
    nomad        = ">= 1.8"
  }
  cluster {
    servers = 1
    clients = 1
  }

  submit {
    job = "fenced.nomad.hcl"
  }
  expect "deployment" {
    job = "fenced"
  }
  expect "client_tasks" {
    job     = "fenced"
    on      = "client-1"
    running = 4
  }
  inject "isolate" {
    on = "client-1"
  }
  expect "client_tasks" {
    job     = "fenced"
    on      = "client-1"
    running = 0
    within  = "50s"
  }
}
