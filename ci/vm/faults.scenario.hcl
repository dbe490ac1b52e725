# A run is inconclusive if a fault has no effect. Left out: `restart-engine`, which would lose the data that `full-disk`
# needs in memory, and `ec2-away`, which needs processes.

scenario "faults" {
  description = "each of these faults has an effect"

  needs {
    servers = 3
    clients = 1
  }

  inject "isolate" {
    on = "server-1"
  }
  heal "isolate" {}

  inject "partition" {
    on = "server-1"
  }
  heal "partition" {}

  inject "mute" {
    on = "server-1"
  }
  heal "mute" {}

  inject "deafen" {
    on = "server-1"
  }
  heal "deafen" {}

  inject "block-http" {
    on = "server-1"
  }
  heal "block-http" {}

  inject "block-rpc" {
    on = "server-1"
  }
  heal "block-rpc" {}

  inject "block-gossip" {
    on = "server-1"
  }
  heal "block-gossip" {}

  inject "delay" {
    on = "server-1"
  }
  heal "delay" {}

  inject "loss" {
    on = "server-1"
  }
  heal "loss" {}

  inject "rate" {
    on = "server-1"
  }
  heal "rate" {}

  inject "starve" {
    on = "server-1"
  }
  heal "starve" {}

  inject "little-memory" {
    on = "server-1"
  }
  heal "little-memory" {}

  inject "pause" {
    on = "server-1"
  }
  heal "pause" {}

  inject "detach" {
    on = "client-1"
  }
  heal "detach" {}

  inject "ineligible" {
    on = "client-1"
  }
  heal "ineligible" {}

  inject "drain" {
    on = "client-1"
  }
  heal "drain" {}

  inject "full-disk" {
    on = "client-1"
  }
  heal "full-disk" {}

  inject "clock" {
    on = "server-3"
  }
  heal "clock" {}

  inject "broken-reload" {
    on = "server-3"
  }
  heal "broken-reload" {}

  inject "foreign-certificate" {
    on = "server-3"
  }
  heal "foreign-certificate" {}

  inject "expired-certificate" {
    on = "server-3"
  }
  heal "expired-certificate" {}

  inject "wrong-gossip-key" {
    on = "server-3"
  }
  heal "wrong-gossip-key" {}

  inject "kill" {
    on = "server-3"
  }
  heal "kill" {}

  inject "stop" {
    on = "server-3"
  }
  heal "stop" {}

  inject "restart" {
    on = "server-3"
  }
  heal "restart" {}

  inject "corrupt-log" {
    on = "server-3"
  }
  heal "corrupt-log" {}

  inject "wipe" {
    on = "client-1"
  }
  heal "wipe" {}

  expect "leader" {
    within = "5m"
  }
}
