variable "redis" {
  type = string
}

# Nomad runs a batch job again only if it has changed.
variable "attempt" {
  default = 1
}

job "ping" {
  type = "batch"

  meta {
    attempt = var.attempt
  }

  group "ping" {
    restart {
      attempts = 0
    }

    reschedule {
      attempts = 0
    }

    task "ping" {
      driver = "docker"

      config {
        image   = "localhost/rehearse-test/debian:13"
        command = "/usr/bin/redis-cli"
        args    = ["-e", "-t", "3", "-h", var.redis, "ping"]
      }
    }
  }
}
