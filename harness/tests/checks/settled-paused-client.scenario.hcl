# failed: breaks the rule `clients`
# variant

scenario "settled-paused-client" {
  description = "the servers have not noticed yet that the client is paused"

  needs {
    servers = 1
    clients = 1
  }

  sample_job {
    job = "web"
  }
  expect "settled" {
    within = "90s"
  }
  inject "pause" {
    on = all(client)
  }
  expect "settled" {
    within = "2s"
  }
}
