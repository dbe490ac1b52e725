# apart: a group whose instances never share a node, and a group that runs on one chosen node.
#
# Constraints such as `distinct_hosts` must be met: if there are too few nodes, instances wait. A `spread` (see
# even.nomad.hcl) is only a preference: if there are too few nodes, instances share one.
#
# Takes Nomad 1.1.0 or later.

# The number of instances that need a node of their own.
variable "alone" {
  type    = number
  default = 3
}

# The node of the pinned instance.
variable "node" {
  type    = string
  default = "client-2"
}

job "apart" {
  datacenters = ["dc1"]
  type        = "service"

  group "alone" {
    count = var.alone

    constraint {
      operator = "distinct_hosts"
      value    = "true"
    }

    network {
      port "http" {}
    }

    task "sleeper" {
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", "1"]
      }

      env {
        NODE = "${node.unique.name}"
      }

      kill_signal  = "SIGTERM"
      kill_timeout = "5s"

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }

  group "pinned" {
    count = 1

    constraint {
      attribute = "${node.unique.name}"
      value     = var.node
    }

    network {
      port "http" {}
    }

    task "sleeper" {
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", "1"]
      }

      env {
        NODE = "${node.unique.name}"
      }

      kill_signal  = "SIGTERM"
      kill_timeout = "5s"

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
