# failed: acknowledged writes are lost

scenario "writer-lost-writes" {
  description = "a restored snapshot loses the writes that came after it"

  needs {
    servers = 1
    clients = 1
  }

  snapshot {}
  start "writer" {
    rate = 10
  }
  hold {
    lasting = "1s"
  }
  restore {}
  stop {}
}
