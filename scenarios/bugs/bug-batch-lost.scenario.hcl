scenario "bug-batch-lost" {
  description = "the only node is drained under a batch job, and comes back: the job runs again"

  incident {
    what = "A drain ended a batch job, which never ran again. Seen in 1.9.7 and 1.11.3."
    link = "https://github.com/hashicorp/nomad/issues/17563"
  }

  needs {
    capabilities = ["real-nomad"]
  }
  cluster {
    servers = 1
    clients = 1
  }

  submit {
    job = "long.nomad.hcl"
  }
  expect "allocations" {
    job     = "long"
    running = 1
  }
  drain {
    on       = "client-1"
    deadline = "2s"
  }
  expect "drained" {
    nodes = 1
  }
  hold {
    lasting = "12s"
  }
  heal "drain" {}
  expect "allocations" {
    job     = "long"
    running = 1
    within  = "15s"
  }
}
