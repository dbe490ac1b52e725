# A server dies and does not return for a long time. Autopilot removes it from Raft's configuration, so that
# it no longer counts for the majority, and accepts it again when it comes back.

scenario "autopilot-cleanup" {
  description = "autopilot removes a dead server from Raft if the majority is not in danger, and the server gets its vote back when it returns"

  # `rehearse` sets `min_quorum` to the number of servers, which keeps dead servers in the configuration.
  # Nomad's default is 0.
  call {
    method = "PUT"
    path   = "/v1/operator/autopilot/configuration"
    body   = { "CleanupDeadServers" = true, "LastContactThreshold" = "200ms", "MaxTrailingLogs" = 250, "MinQuorum" = 0, "ServerStabilizationTime" = "10s" }
  }

  inject "kill" {
    on = follower
  }

  # Gossip reports the server as failed after 30 to 40 s (a probe every 5 s, and 30 s of suspicion with three
  # members). Autopilot checks every 10 s.
  expect "voters" {
    healthy     = 2
    measured_as = "removed_ms"
  }
  expect "leader" {
    within = "5s"
  }

  heal "kill" {}

  # The server joins without a vote. It gets one after `server_stabilization_time` (10 s), at autopilot's next
  # check (every 10 s).
  expect "voters" {
    healthy     = 3
    measured_as = "voter_again_ms"
  }
  call {
    method = "PUT"
    path   = "/v1/operator/autopilot/configuration"
    body   = { "CleanupDeadServers" = true, "LastContactThreshold" = "200ms", "MaxTrailingLogs" = 250, "MinQuorum" = 3, "ServerStabilizationTime" = "10s" }
  }
}
