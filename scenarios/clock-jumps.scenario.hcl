# The leader's clock jumps a month ahead for half a minute, e.g. because it was wrong when the machine started.
# From Nomad 1.11.0 on, clients identify themselves with tokens that are valid for a day. For the leader, all of
# them have expired, so it refuses every client. Running tasks must continue, and the clients must be accepted
# again when the clock is correct.

scenario "clock-jumps" {
  description = "the leader's clock jumps a month ahead and is corrected: the clients are ready again, and no work was stopped or restarted"

  incident {
    what = "The date of a server jumped, and its clients stayed down permanently."
    link = "https://github.com/hashicorp/nomad/issues/27675"
  }

  # The block `disconnect` needs Nomad 1.8.
  needs {
    nomad = ">= 1.8"
  }

  # Refused nodes count as disconnected. The `disconnect` block of this job lets its allocations stay on them.
  submit {
    job = builtin.whoami-disconnect
  }
  expect "deployment" {
    job = "whoami"
  }

  inject "clock" {
    on = leader
  }

  # A heartbeat every 10 to 20 s, and 10 s of grace.
  hold {
    lasting = "35s"
  }
  heal "clock" {}

  # A client repeats a refused heartbeat after 1 to 30 s.
  expect "nodes" {
    measured_as = "nodes_again_ms"
  }
  expect "same_allocations" {
    job     = "whoami"
    running = 3
  }
  expect "same_allocations" {
    job        = "whoami"
    running    = 3
    throughout = "10s"
  }
}
