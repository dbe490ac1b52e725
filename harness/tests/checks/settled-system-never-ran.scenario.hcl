# failed: has never run an allocation; Nomad has placed `nowhere` nowhere
# nightly

scenario "settled-system-never-ran" {
  description = "a system job names a datacenter that has no client"

  needs {
    servers = 1
    clients = 1
  }

  submit {
    job       = "nowhere.nomad.hcl"
    variables = { type = "system" }
  }
  expect "settled" {
    within = "3s"
  }
}
