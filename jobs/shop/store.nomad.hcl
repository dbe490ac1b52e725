# The shop's data: one Redis, on the client that has its volume. The shop is down whenever this client is.

variable "store_image" {
  default = "redis:7"
}

job "store" {
  group "store" {
    constraint {
      attribute = "${node.class}"
      value     = "data"
    }

    volume "data" {
      type   = "host"
      source = "store"
    }

    network {
      port "redis" {
        to = 6379
      }
    }

    service {
      name     = "store"
      provider = "nomad"
      port     = "redis"

      check {
        type     = "tcp"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "redis" {
      driver = "docker"

      config {
        image      = var.store_image
        ports      = ["redis"]
        entrypoint = ["redis-server"]
        args       = ["--protected-mode", "no", "--appendonly", "yes", "--dir", "/data"]
      }

      volume_mount {
        volume      = "data"
        destination = "/data"
      }
    }
  }
}
