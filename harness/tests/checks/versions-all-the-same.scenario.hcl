# failed: sees 1 of

scenario "versions-all-the-same" {
  description = "no server was upgraded"

  needs {
    servers = 1
    clients = 1
  }

  expect "versions" {
    different = 2
    within    = "1s"
  }
}
