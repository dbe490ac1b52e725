# failed: is failed
# nightly

scenario "settled-failed-sysbatch" {
  description = "the only allocation of a sysbatch job fails"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job       = "chore.nomad.hcl"
    variables = { type = "sysbatch", shell = "/missing" }
  }
  expect "failed_allocations" {
    job    = "chore"
    count  = 1
    within = "60s"
  }
  expect "settled" {
    within = "4s"
  }
}
