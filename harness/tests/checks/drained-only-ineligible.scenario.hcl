# failed: ineligible, but still runs 1 allocation
# variant

scenario "drained-only-ineligible" {
  description = "an ineligible node keeps its work"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "slow.nomad.hcl"
  }
  expect "deployment" {
    job    = "slow"
    within = "90s"
  }
  inject "ineligible" {
    on = all(client)
  }
  expect "drained" {
    nodes  = 1
    within = "1s"
  }
}
