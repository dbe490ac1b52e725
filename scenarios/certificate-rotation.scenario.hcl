# Every agent gets a new certificate before the old one expires, one after the other, without a restart. Then
# one server keeps an expired certificate, and the others refuse it.

scenario "certificate-rotation" {
  description = "certificates are replaced agent by agent without a loss; a server with an expired certificate is rejected until it gets a valid one"

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }

  start "leader_watch" {}
  start "writer" {
    rate = var.writes
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }
  hold {
    lasting = "1s"
  }

  for_each {
    agents = all(server)

    rotate_certificate {
      on = each
    }
  }
  for_each {
    agents = all(client)

    rotate_certificate {
      on = each
    }
  }

  # All connections are made again. This must take less time than the servers wait before an election.
  expect "voters" {}
  expect "leader" {
    throughout = "5s"
  }
  expect "nodes" {}

  inject "expired-certificate" {
    on = follower
  }

  # Raft uses TLS, so the leader cannot reach this server. Up to 1.3, autopilot reports it as unhealthy after
  # `last_contact_threshold`. From 1.4 on, autopilot uses the last known values while gossip reports the
  # server as alive, until it is more than `max_trailing_logs` (250) entries behind. So this needs the writes
  # in the background.
  call {
    path   = "/v1/operator/autopilot/health"
    status = 429
    check  = { "Healthy" = false }
    within = "30s"
  }
  expect "voters" {
    healthy = 3
    never   = "15s"
  }
  expect "leader" {}
  heal "expired-certificate" {}
  expect "voters" {
    healthy     = 3
    measured_as = "voter_again_ms"
  }

  stop {}

  # After a reload, a server closes its connections, and if followers do not hear from the leader for 1 to 2
  # s, they elect another one. That may happen once for each of the three servers. The server with the expired
  # certificate has raised its term by asking for votes, so there may be two more elections when it returns.
  measure "leader_changes" {
    at_most = 5
  }
  measure "write_gap_ms" {
    at_most = "20s"
  }
  measure "requests_lost" {
    at_most = 0
  }
}

variable "writes" {
  type        = number
  default     = 20
  description = "Writes per second through all servers."
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
