# passed
# variant

scenario "leader-watch-no-answer" {
  description = "a time without any answer is a time without a leader"

  needs {
    servers = 1
    clients = 1
  }

  start "leader_watch" {}
  inject "pause" {
    on = all(server)
  }
  hold {
    lasting = "3s"
  }
  heal "pause" {}
  expect "leader" {
    within = "15s"
  }
  stop {}
  measure "leaderless_ms" {
    at_least = "2500ms"
  }
}
