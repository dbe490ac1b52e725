# failed: `t` of `crashes.g[0]` on `client-1` runs after 6 starts
# nightly

scenario "client-tasks-crash-loop" {
  description = "a task starts more often than its ten events can show"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "crashes.nomad.hcl"
  }
  expect "client_tasks" {
    job     = "crashes"
    on      = "client-1"
    running = 1
    starts  = 6
    within  = "60s"
  }
  expect "client_tasks" {
    job     = "crashes"
    on      = "client-1"
    running = 1
    starts  = 5
    within  = "1s"
  }
}
