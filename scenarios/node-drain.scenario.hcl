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
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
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
    measured_as = "drain_ms"
  }
  expect "allocations" {
    job     = "whoami"
    running = 3
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }

  # The node accepts no work until it is made eligible again.
  expect "drained" {
    nodes      = 1
    throughout = "3s"
  }
  heal "drain" {}
  expect "nodes" {}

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
