scenario "bug-lost-before-promotion" {
  description = "lost allocations are replaced once there is room, although a deployment waits for its promotion"

  incident {
    what = "Allocations that were lost before a promotion were never replaced. Seen in 1.11.3."
    link = "https://github.com/hashicorp/nomad/issues/8671"
  }

  needs {
    nomad = ">= 1.6"
  }
  cluster {
    servers = 1
    clients = 2
    set     = { "server.heartbeat_grace" = "5s", "server.min_heartbeat_ttl" = "2s" }
  }

  inject "ineligible" {
    on = "client-2"
  }
  sample_job {
    job    = "web"
    count  = 2
    canary = 1
  }
  expect "deployment" {
    job = "web"
  }
  sample_job {
    job     = "web"
    count   = 2
    canary  = 1
    release = 1
  }
  expect "canaries" {
    job     = "web"
    healthy = 1
  }
  inject "kill" {
    on = "client-1"
  }
  expect "node" {
    on     = "client-1"
    status = "down"
  }
  call {
    path     = "/v1/job/web/evaluations"
    contains = "\"Status\":\"blocked\""
    within   = "30s"
  }
  heal "ineligible" {}
  expect "settled" {
    within = "20s"
  }
}
