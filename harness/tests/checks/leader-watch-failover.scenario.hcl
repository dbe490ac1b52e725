# passed
# variant

scenario "leader-watch-failover" {
  description = "the watches see a failover right after their start"

  needs {
    servers = 3
    clients = 1
  }

  start "term_watch" {}
  hold {
    lasting = "1s"
  }
  start "leader_watch" {}
  inject "kill" {
    on = leader
  }
  expect "leader" {
    within = "15s"
  }
  hold {
    lasting = "1s"
  }
  stop {}
  measure "leader_changes" {
    at_least = 1
  }
  measure "leaderless_ms" {
    at_least = "500ms"
  }
  measure "terms_led" {
    at_least = 2
  }
}
