# failed: `consul.server-
# nightly

scenario "consul-leader-no-quorum" {
  description = "the last Consul server runs, but cannot lead"

  needs {
    servers = 3
    clients = 1
  }

  inject "kill" {
    on = consul_majority
  }
  expect "consul_leader" {
    within = "10s"
  }
}
