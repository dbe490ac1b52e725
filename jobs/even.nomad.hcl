# even: six instances that are distributed evenly over the nodes.
#
# Without `spread`, the scheduler prefers nodes that already run something.
#
# Takes Nomad 1.1.0 or later.

job "even" {
  datacenters = ["dc1"]
  type        = "service"

  group "web" {
    count = 6

    spread {
      attribute = "${node.unique.name}"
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
