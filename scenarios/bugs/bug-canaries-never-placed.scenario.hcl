scenario "bug-canaries-never-placed" {
  description = "a deployment gets its canaries, although the old allocation was drained"

  needs {
    nomad = ">= 1.6"
  }
  cluster {
    servers = 1
    clients = 3
  }

  inject "ineligible" {
    on = ["client-2", "client-3"]
  }
  sample_job {
    job            = "web"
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
    on = "client-3"
  }
  sample_job {
    job            = "web"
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
    on       = "client-1"
    deadline = "2s"
  }
  expect "allocations" {
    job     = "web"
    running = 1
  }
  heal "drain" {}
  heal "ineligible" {}
  expect "settled" {
    within = "20s"
  }
}
