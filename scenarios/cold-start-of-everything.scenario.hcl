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
  expect "deployment" {
    job = "whoami"
  }

  submit {
    job = builtin.everywhere
  }
  expect "allocations" {
    job     = "everywhere"
    running = 3
  }

  inject "kill" {
    on = everyone
  }
  hold {
    lasting = "2s"
  }
  heal "kill" {}
  expect "leader" {
    measured_as = "leader_again_ms"
  }
  expect "voters" {}

  # If its first attempt fails, a client tries to reach the servers again after 15 to 30 s.
  expect "nodes" {}
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    measured_as = "service_again_ms"
  }
  expect "allocations" {
    job     = "everywhere"
    running = 3
  }
}
