scenario "bug-purged-service-stays" {
  description = "the services of a purged job are removed, also those on a disconnected client"

  needs {
    nomad = ">= 1.6"
  }
  cluster {
    servers = 1
    clients = 1
    set     = { "server.heartbeat_grace" = "5s", "server.min_heartbeat_ttl" = "2s" }
  }

  sample_job {
    job        = "web"
    disconnect = "best_score"
  }
  expect "deployment" {
    job = "web"
  }
  inject "pause" {
    on = "client-1"
  }
  expect "node" {
    on     = "client-1"
    status = "disconnected"
  }
  stop_job {
    job   = "web"
    purge = true
  }
  expect "settled" {
    within = "20s"
  }
}
