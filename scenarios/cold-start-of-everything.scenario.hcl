# All machines lose power and start again at the same time. Servers and clients start while the others are not
# ready yet, and must recover without help.

scenario "cold-start-of-everything" {
  description = "all machines lose power and start again at the same time: a leader is elected, and all jobs run again"

  incident {
    what = "A Nomad host was rebooted, and its services raced each other."
    link = "https://infradocs.voidlinux.org/postmortem/2021-07-17.html"
  }

  incident {
    what = "The platform had to be started from scratch, and its parts waited for each other."
    link = "https://hazelweakly.me/blog/mother-of-all-outages/"
  }

  submit {
    job = builtin.whoami
  }

  # The job's `update` block starts one instance at a time, each healthy after 1 s. The rest is for slow
  # machines.
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }

  submit {
    job = builtin.everywhere
  }
  expect "allocations" {
    job     = "everywhere"
    running = 3
    within  = "30s"
  }

  inject "kill" {
    on = everyone
  }
  hold {
    lasting = "2s"
  }
  heal "kill" {}
  expect "leader" {
    within      = "60s"
    measured_as = "leader_again_ms"
  }
  expect "voters" {
    within = "90s"
  }

  # If its first attempt fails, a client tries to reach the servers again after 15 to 30 s.
  expect "nodes" {
    within = "90s"
  }
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    within      = "90s"
    measured_as = "service_again_ms"
  }
  expect "allocations" {
    job     = "everywhere"
    running = 3
    within  = "90s"
  }
}
