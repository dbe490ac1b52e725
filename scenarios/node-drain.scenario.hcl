# A node is drained, e.g. before maintenance: its allocations move first.

scenario "node-drain" {
  description = "a node is drained: its instances move one by one, no request is lost, and the node accepts work again afterwards"

  needs {
    servers = 1
    clients = 2
  }

  submit {
    job = builtin.whoami
  }

  # The job's `update` block starts one instance at a time, each healthy after 1 s. The rest is for slow
  # machines.
  expect "deployment" {
    job         = "whoami"
    within      = "90s"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
    within    = "10s"
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }
  hold {
    lasting = "1s"
  }

  drain {
    on       = node_running("whoami")
    deadline = "2m"
  }

  # The job has no `migrate` block, so one instance moves at a time, each healthy after Nomad's default
  # `min_healthy_time` of 10 s. The node may run two or three of them.
  expect "drained" {
    nodes       = 1
    within      = "90s"
    measured_as = "drain_ms"
  }
  expect "allocations" {
    job     = "whoami"
    running = 3
    within  = "30s"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
    within    = "30s"
  }

  # The node accepts no work until it is made eligible again.
  expect "drained" {
    nodes      = 1
    throughout = "3s"
  }
  heal "drain" {}
  expect "nodes" {
    within = "10s"
  }

  stop {}

  measure "requests_lost" {
    at_most = 0
  }
}

variable "requests" {
  type        = number
  default     = 50
  description = "Requests per second to the service."
}
