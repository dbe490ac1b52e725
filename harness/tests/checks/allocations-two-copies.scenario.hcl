# failed: 1 running (wanted: run), 1 running (wanted: stop)

scenario "allocations-two-copies" {
  description = "a drain starts the new instance while the old one is still stopping"

  needs {
    servers = 1
    clients = 2
  }

  submit {
    job       = "slow.nomad.hcl"
    variables = { delay = "8s" }
  }
  expect "allocations" {
    job      = "slow"
    at_least = 1
    at_most  = 1
  }
  drain {
    on    = node_running("slow")
    force = true
  }
  expect "allocations" {
    job        = "slow"
    at_most    = 1
    throughout = "20s"
  }
}
