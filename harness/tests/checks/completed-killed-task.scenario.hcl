# failed: was killed before it had finished
# variant

scenario "completed-killed-task" {
  description = "Nomad calls a batch task complete that a drain has killed"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "sleep.nomad.hcl"
  }
  expect "allocations" {
    job     = "sleep"
    running = 1
    within  = "60s"
  }
  drain {
    on    = all(client)
    force = true
  }
  expect "drained" {
    nodes  = 1
    within = "30s"
  }
  expect "completed" {
    job         = "sleep"
    allocations = 1
    within      = "2s"
  }
}
