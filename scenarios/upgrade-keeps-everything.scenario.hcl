# All servers are upgraded. Jobs, variables and root keys must still be there: without its key, a variable
# cannot be read, and nothing new is placed.

scenario "upgrade-keeps-everything" {
  description = "all servers are upgraded: jobs, variables and root keys are still there, running work is not touched, and new work is placed"

  incident {
    what = "After an upgrade the servers lacked a root key, and nothing new was placed."
    link = "https://github.com/hashicorp/nomad/issues/14981"
  }

  # Variables need Nomad 1.4.
  needs {
    nomad = ">= 1.4"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  call {
    method = "PUT"
    path   = "/v1/var/rehearse/kept"
    body   = { Path = "rehearse/kept", Items = { colour = "green" } }
  }

  for_each {
    agents = followers

    upgrade {
      on = each
    }

    # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
    expect "voters" {}
  }
  upgrade {
    on = leader
  }
  expect "voters" {}
  expect "nodes" {}

  # The variable was encrypted with what is now an old key.
  rotate_root_key {}
  call {
    path   = "/v1/var/rehearse/kept"
    check  = { "Items.colour" = "green" }
    within = "15s"
  }
  expect "same_allocations" {
    job     = "whoami"
    running = 3
  }
  scale {
    job   = "whoami"
    group = "web"
    count = 4
  }
  expect "allocations" {
    job     = "whoami"
    running = 4
  }
  call {
    method = "DELETE"
    path   = "/v1/var/rehearse/kept"
    status = 204
  }
}
