# edge: a web server on a node whose connection and power both fail at times.
#
# `disconnect` keeps the allocation on its node for six hours without contact, and places no other one meanwhile.
#
# Takes Nomad 1.8.0 or later.

job "edge" {
  datacenters = ["dc1"]
  type        = "service"

  group "web" {
    disconnect {
      lost_after = "6h"
      replace    = false
    }

    update {
      health_check     = "task_states"
      min_healthy_time = "1s"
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
