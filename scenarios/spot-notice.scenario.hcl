# A cloud provider takes back a spot instance, with a warning two minutes before. If the node is drained at
# once, nothing is lost when the machine disappears.

scenario "spot-notice" {
  description = "a node must stop within two minutes: it is drained in time, and users notice nothing when its machine is gone"

  incident {
    what = "A client was stopped, and its allocations were lost although it should have been drained first."
    link = "https://github.com/hashicorp/nomad/issues/20008"
  }

  needs {
    servers = 1
    clients = 3
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  start "load" {
    job  = "whoami"
    port = "http"
    rate = var.requests
  }

  drain {
    on       = node_running("whoami")
    deadline = "100s"
  }

  # The job has no `migrate` block, so one instance moves at a time, each healthy after Nomad's default
  # `min_healthy_time` of 10 s. The node may run two or three of them.
  expect "drained" {
    nodes       = 1
    within      = "100s"
    measured_as = "drain_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
  }
  inject "kill" {
    on = last
  }
  expect "service" {
    job        = "whoami"
    port       = "http"
    instances  = 3
    throughout = "10s"
  }
  heal "kill" {}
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
