# Where allocations run: a `constraint` must be met, even if an allocation has to wait. A `spread` is met as
# well as possible.

scenario "spread-and-constraints" {
  description = "constraints are met for every allocation, an allocation without a suitable node waits, and a spread is even"

  needs {
    servers = 1
    clients = 3
  }

  submit {
    job = builtin.apart
  }
  expect "allocations" {
    job      = "apart"
    running  = 4
    nodes    = 3
    per_node = 2
  }
  call {
    path  = "/v1/job/apart/summary"
    check = { "Summary.alone.Running" = 3, "Summary.pinned.Running" = 1 }
  }

  # There are three nodes, and four instances that must each run on a node of their own. So the fourth one
  # waits.
  submit {
    job       = builtin.apart
    variables = { alone = 4 }
  }
  call {
    path   = "/v1/job/apart/summary"
    check  = { "Summary.alone.Running" = 3, "Summary.alone.Queued" = 1 }
    within = "15s"
  }
  expect "allocations" {
    job        = "apart"
    running    = 4
    nodes      = 3
    per_node   = 2
    throughout = "3s"
  }

  # There is no node with this name. So the new instance waits, and the old one keeps running.
  submit {
    job       = builtin.apart
    variables = { node = "client-9" }
  }
  call {
    path   = "/v1/job/apart/summary"
    check  = { "Summary.pinned.Running" = 1, "Summary.pinned.Queued" = 1, "Summary.alone.Running" = 3 }
    within = "15s"
  }

  submit {
    job = builtin.even
  }
  expect "allocations" {
    job      = "even"
    running  = 6
    nodes    = 3
    per_node = 2
  }
}
