# More jobs are dispatched than the clients have room for, and one server has hardly any memory left. Then the
# leader crashes. The new leader must still know all waiting jobs.

scenario "backlog-beyond-capacity" {
  description = "many jobs wait for room while a server runs out of memory and the leader crashes: then each succeeds, exactly once"

  incident {
    what = "The servers ran out of memory with 30,000 to 40,000 pending batch jobs."
    link = "https://github.com/hashicorp/nomad/issues/13935"
  }

  incident {
    what = "The servers used up all memory again and again, until their data was deleted."
    link = "https://github.com/hashicorp/nomad/issues/12445"
  }

  # Many processes keep a small machine busy, and clients must not miss heartbeats.
  needs {
    max_time_scale = 2
  }

  submit {
    job = builtin.parameterized
  }
  inject "ineligible" {
    on = all(client)
  }
  inject "little-memory" {
    on = follower
  }
  dispatch {
    job   = "parameterized"
    meta  = { who = "one of many" }
    times = var.children
  }
  call {
    path   = "/v1/job/parameterized/summary"
    check  = { "Children.Pending" = var.children }
    within = "60s"
  }
  heal "little-memory" {}
  expect "voters" {}

  inject "kill" {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
  heal "kill" {}
  heal "ineligible" {}

  # This does not depend on Nomad's timers: each child is a process that starts and ends, which takes 10 to 50
  # ms of processor time.
  expect "completed" {
    job         = "parameterized"
    allocations = var.children
    measured_as = "all_done_ms"
  }
}

variable "children" {
  type        = number
  default     = 100
  description = "How many jobs are dispatched."
}
