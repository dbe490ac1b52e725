scenario "bug-auto-promote-hangs" {
  description = "a deployment is promoted automatically, although a healthy canary was drained"

  needs {
    nomad = ">= 1.6"
  }
  cluster {
    servers = 1
    clients = 4
  }

  inject "ineligible" {
    on = ["client-3", "client-4"]
  }
  sample_job {
    job            = "web"
    count          = 2
    canary         = 2
    auto_promote   = true
    distinct_hosts = true
  }
  expect "deployment" {
    job = "web"
  }
  heal "ineligible" {}
  # Only one canary fits, so the deployment waits.
  inject "ineligible" {
    on = "client-4"
  }
  sample_job {
    job            = "web"
    count          = 2
    canary         = 2
    auto_promote   = true
    distinct_hosts = true
    release        = 1
  }
  call {
    path   = "/v1/job/web/deployment"
    check  = { "JobVersion" = 1, "TaskGroups.a.HealthyAllocs" = 1 }
    within = "60s"
  }
  drain {
    on       = "client-3"
    deadline = "2s"
  }
  expect "allocations" {
    job     = "web"
    running = 2
  }
  heal "drain" {}
  heal "ineligible" {}
  expect "settled" {
    within = "20s"
  }
}
