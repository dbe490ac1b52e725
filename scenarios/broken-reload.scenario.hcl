# A configuration tool writes an error page into the file of the authority's certificate, and reloads a server.
# Later, the same happens to a client. From Nomad 1.10.1 on, an agent exits in this case. The other agents must
# continue. With the correct file, the agent must work as before, and later reloads must still work.

scenario "broken-reload" {
  description = "a follower and then a client reload a broken file: the others continue, and with the correct file both work as before"

  incident {
    what = "Agents that reloaded a broken file continued, but could not reach each other. Now they exit."
    link = "https://github.com/hashicorp/nomad/pull/25721"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  inject "broken-reload" {
    on = follower
  }
  expect "leader" {
    throughout = "15s"
  }
  expect "nodes" {
    within = "5s"
  }
  heal "broken-reload" {}

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}
  for_each {
    agents = all(server)

    rotate_certificate {
      on = each
    }
  }

  inject "broken-reload" {
    on = any(client)
  }
  hold {
    lasting = "2s"
  }
  heal "broken-reload" {}

  # A client registers again at once. If the first attempt fails, it tries again after 15 to 30 s.
  expect "nodes" {}
  expect "allocations" {
    job     = "whoami"
    running = 3
  }
  for_each {
    agents = all(client)

    rotate_certificate {
      on = each
    }
  }
}
