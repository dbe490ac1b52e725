# failed: has no allocation yet; Nomad cannot place `parameterized/dispatch-
# variant

scenario "completed-waiting-child" {
  description = "the second of two dispatched jobs is never placed"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = builtin.parameterized
  }
  dispatch {
    job  = "parameterized"
    meta = { who = "first" }
  }
  expect "completed" {
    job         = "parameterized"
    allocations = 1
    within      = "60s"
  }
  inject "ineligible" {
    on = all(client)
  }
  dispatch {
    job  = "parameterized"
    meta = { who = "second" }
  }
  expect "completed" {
    job         = "parameterized"
    allocations = 1
    within      = "2s"
  }
}
