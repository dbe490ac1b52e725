# failed: has never run an allocation
# nightly

scenario "settled-after-exec" {
  description = "a command does not excuse a job that runs nowhere"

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
    within = "3s"
  }
}
