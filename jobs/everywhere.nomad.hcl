# everywhere: a small web server on every node, like an agent for logs or metrics.
#
# A system job has no count. The scheduler places one instance on each suitable node, also on nodes that join
# later. If a node dies, its instance is not placed elsewhere.
#
# Takes Nomad 1.1.0 or later.

job "everywhere" {
  datacenters = ["dc1"]
  type        = "system"

  group "web" {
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
