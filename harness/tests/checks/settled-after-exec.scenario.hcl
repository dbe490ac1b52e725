# passed
# note: `nowhere` waits for a node for its group `g`
# nightly

scenario "settled-after-exec" {
  description = "a command may have shown that the job runs nowhere"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job = "nowhere.nomad.hcl"
  }
  exec {
    on      = leader
    command = ["true"]
  }
  expect "settled" {
    within = "30s"
  }
}
