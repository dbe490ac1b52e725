scenario "bug-failed-not-replaced" {
  description = "a healthy allocation is replaced if it fails while its deployment waits for another"

  needs {
    nomad = ">= 1.6"
  }
  cluster {
    servers = 1
    clients = 2
  }

  # Only one allocation fits, so the deployment waits.
  inject "ineligible" {
    on = "client-2"
  }
  sample_job {
    job            = "web"
    count          = 2
    distinct_hosts = true
  }
  call {
    path   = "/v1/job/web/deployment"
    check  = { "TaskGroups.a.HealthyAllocs" = 1 }
    within = "60s"
  }
  signal {
    job    = "web"
    signal = "SIGKILL"
  }
  heal "ineligible" {}
  expect "settled" {
    within = "20s"
  }
}
