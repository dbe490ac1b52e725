# Only the leader knows when a periodic job is due. A new leader must not launch a job twice, and must not
# forget it.

scenario "periodic-over-failover" {
  description = "the leader crashes between two launches of a periodic job: the new leader does not repeat one, and does not miss one"

  incident {
    what = "Several instances of a periodic job ran at the same time, although it prohibits that, after leaders changed."
    link = "https://github.com/hashicorp/nomad/issues/11052"
  }

  incident {
    what = "After a server had crashed, some periodic jobs were no longer launched."
    link = "https://github.com/hashicorp/nomad/issues/2829"
  }

  # The job is due every half minute by the clock, which does not depend on the time scale.
  needs {
    max_time_scale = 1
  }

  submit {
    job       = builtin.periodic
    variables = { cron = "*/30 * * * * * *" }
  }
  expect "completed" {
    job         = "periodic"
    allocations = 1
    within      = "45s"
  }

  inject "kill" {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
  expect "completed" {
    job         = "periodic"
    allocations = 1
    throughout  = "5s"
  }
  expect "completed" {
    job         = "periodic"
    allocations = 2
    within      = "45s"
  }
  expect "completed" {
    job         = "periodic"
    allocations = 2
    throughout  = "5s"
  }
  heal "kill" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}
}
