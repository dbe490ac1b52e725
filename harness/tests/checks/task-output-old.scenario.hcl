# failed: but the output is older than the last change of `picky`
# nightly

scenario "task-output-old" {
  description = "the text is from before the change of a variable, after which the task crashes"

  cluster {
    servers = 1
    clients = 1
  }
  put_variable {
    path  = "nomad/jobs/picky"
    items = { colour = "red" }
  }
  submit { job = "picky.nomad.hcl" }
  expect "deployment" {
    job    = "picky"
    within = "30s"
  }
  put_variable {
    path  = "nomad/jobs/picky"
    items = { colour = "green" }
  }
  expect "task_output" {
    job      = "picky"
    contains = "config is good"
    within   = "8s"
  }
}
