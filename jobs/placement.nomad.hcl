# placement: where instances may run (constraint), where they should run (affinity), and how they are
# distributed (spread).
#
# If no node meets a constraint, the job stays pending, and its evaluation names the constraint. An affinity
# or a spread only sorts the remaining nodes.
#
# Takes Nomad 1.1.0 or later.

job "placement" {
  datacenters = ["dc1"]
  type        = "service"

  # Every node that is used must meet this.
  constraint {
    attribute = "${attr.kernel.name}"
    value     = "linux"
  }

  # At most one instance of the group on each node.
  constraint {
    operator = "distinct_hosts"
    value    = "true"
  }

  # Avoid this node if possible. Weights go from -100 to 100.
  affinity {
    attribute = "${node.unique.name}"
    value     = "client-1"
    weight    = -50
  }

  group "web" {
    count = 2

    # Distribute evenly over datacenters. `target` blocks could set the percentage for each one.
    spread {
      attribute = "${node.datacenter}"
      weight    = 100
    }

    network {
      port "http" {}
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", "1"]
      }

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
