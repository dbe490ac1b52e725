# inconclusive: so nothing is proved
# variant

scenario "never-without-answers" {
  description = "without a leader, nobody can say whether a deployment has failed"

  needs {
    servers = 3
    clients = 1
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job    = "whoami"
    within = "90s"
  }
  inject "kill" {
    on = majority
  }
  expect "no_leader" {
    within = "15s"
  }
  expect "deployment" {
    job    = "whoami"
    status = "failed"
    never  = "2s"
  }
}
