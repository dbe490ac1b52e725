# failed: it needs no promotion

scenario "canaries-none" {
  description = "a running deployment without canaries does not wait for a promotion"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job       = "slow.nomad.hcl"
    variables = { memory = 4000000 }
  }
  expect "canaries" {
    job     = "slow"
    healthy = 0
    within  = "10s"
  }
}
