# failed: has never run an allocation
# nightly

scenario "settled-exec-too-early" {
  description = "a command says nothing about a job that is submitted later"

  needs {
    servers = 1
    clients = 1
  }

  exec {
    on      = leader
    command = ["true"]
  }
  submit {
    job = "nowhere.nomad.hcl"
  }
  expect "settled" {
    within = "3s"
  }
}
