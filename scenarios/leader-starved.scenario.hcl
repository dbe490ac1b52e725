# The leader's machine has almost no processor time, like a small cloud instance that has used up its credits.
# The server is alive but useless. Another one must take over, and the whole cluster must not become slow.

scenario "leader-starved" {
  description = "the leader gets 1 % of a CPU: another takes over, no acknowledged write is lost, and no work is stopped or restarted"

  incident {
    what = "A server under heavy load slowed down the whole cluster."
    link = "https://github.com/hashicorp/nomad/issues/4323"
  }

  # Elections do not get faster with the time scale, but nodes count as lost earlier. At a high one, a leader
  # without processor time would consider them lost before another server takes over.
  needs {
    max_time_scale = 2
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "writer" {
    rate = var.writes
  }
  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }
  hold {
    lasting = "2s"
  }
  inject "starve" {
    on = leader
  }

  # The slow server may win an election again while it still answers sometimes.
  expect "leader" {
    within      = "60s"
    measured_as = "new_leader_ms"
  }

  # Without pre-vote (hashicorp/raft 1.7), the slow server also forces an election whenever it misses the new
  # leader's heartbeats. So the leader may change again, but there must be one afterwards.
  hold {
    lasting = "10s"
  }
  expect "leader" {}
  heal "starve" {}
  expect "voters" {}
  expect "nodes" {}
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "5s"
  }

  stop {}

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
