scenario "bug-disconnected-before-promotion" {
  description = "disconnected allocations are replaced once there is room, although a deployment waits for its promotion"

  incident {
    what = "Allocations that were disconnected before a promotion were never replaced. Seen in 1.11.3."
    link = "https://github.com/hashicorp/nomad/issues/16644"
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
    job        = "web"
    canary     = 1
    disconnect = "best_score"
  }
  expect "deployment" {
    job = "web"
  }
  sample_job {
    job        = "web"
    canary     = 1
    disconnect = "best_score"
    release    = 1
  }
  expect "canaries" {
    job     = "web"
    healthy = 1
  }
  inject "pause" {
    on = "client-1"
  }
  expect "node" {
    on     = "client-1"
    status = "disconnected"
  }
  # Longer than the reschedule delay.
  hold {
    lasting = "6s"
  }
  heal "ineligible" {}
  expect "settled" {
    within = "20s"
  }
}
