# All servers are stopped and started, and the cloud gives them new addresses. Raft still uses the old ones, so
# no leader can ever be elected. An operator has to write the new addresses into `peers.json`.

scenario "new-addresses" {
  description = "all servers get new addresses: there is no leader until `peers.json` contains them, and then the cluster recovers with all its data"

  incident {
    what = "All servers had new addresses after a reboot, and `peers.json` did not help."
    link = "https://github.com/hashicorp/nomad/issues/11349"
  }

  incident {
    what = "Servers had new addresses after a restart, but asked for votes at the old ones."
    link = "https://github.com/hashicorp/nomad/issues/12926"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  readdress {
    on = all(server)
  }

  # Long enough for the servers to find each other again through gossip, and for several elections.
  expect "leader" {
    never = "15s"
  }
  recover_peers {}
  expect "leader" {
    measured_as = "leader_again_ms"
  }

  # Autopilot waits for `server_stabilization_time` (10 s), and checks every 2 s.
  expect "voters" {}

  # A running client knows only the old addresses.
  restart {
    on = all(client)
  }

  # Long enough for Nomad to notice a missing node: a heartbeat every 10 to 20 s, and 10 s of grace.
  hold {
    lasting = "30s"
  }
  expect "nodes" {}
  expect "same_allocations" {
    job      = "whoami"
    running  = 3
    restarts = true
  }
}
