# failed: 1 node drained: not within
# variant

scenario "drained-task-still-runs" {
  description = "Nomad ends a drain before the last task has ended"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job       = "slow.nomad.hcl"
    variables = { delay = "8s" }
  }
  expect "deployment" {
    job    = "slow"
    within = "90s"
  }
  drain {
    on    = all(client)
    force = true
  }
  expect "drained" {
    nodes  = 1
    within = "4s"
  }
}
