# failed: it runs on `client-1`
# variant

scenario "placement-other-pool" {
  description = "a new client is in another node pool than the job"

  needs {
    servers = 1
    clients = 1
  }

  add_client {
    set = { "client.node_pool" = "green" }
  }
  expect "node" {
    on     = "client-2"
    within = "45s"
  }
  submit {
    job = builtin.whoami
  }
  expect "placement" {
    job    = "whoami"
    on     = "client-1"
    only   = true
    within = "30s"
  }
  expect "placement" {
    job    = "whoami"
    on     = all(client)
    within = "2s"
  }
}
