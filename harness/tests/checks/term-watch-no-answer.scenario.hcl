# failed: no server returned its term

scenario "term-watch-no-answer" {
  description = "no server can be asked"

  needs {
    servers = 1
    clients = 1
  }

  inject "pause" {
    on = all(server)
  }
  start "term_watch" {}
  hold {
    lasting = "1s"
  }
  stop {}
}
