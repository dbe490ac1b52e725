variable "namespace" {
  default = "default"
}

variable "version" {
  default = "1"
}

variable "count" {
  default = 1
}

variable "canary" {
  default = 0
}

variable "shell" {
  default = "/bin/sh"
}

# The client on which nothing listens.
variable "deaf_on" {
  default = "none"
}

# The client on which the main task never starts.
variable "stuck_on" {
  default = "none"
}

variable "provider" {
  default = "nomad"
}

job "desk" {
  namespace = var.namespace

  update {
    max_parallel     = 4
    canary           = var.canary
    min_healthy_time = "1s"
  }

  group "web" {
    count          = var.count
    shutdown_delay = "2s"

    restart {
      attempts = 0
      mode     = "fail"
    }

    reschedule {
      attempts  = 0
      unlimited = false
    }

    network {
      port "http" {}
    }

    service {
      name     = "desk"
      provider = var.provider
      port     = "http"

      check {
        type     = "http"
        path     = "/health"
        interval = "1s"
        timeout  = "1s"
      }
    }

    task "wait" {
      driver = "raw_exec"

      lifecycle {
        hook = "prestart"
      }

      config {
        command = var.shell
        args    = ["-c", "[ ${node.unique.name} != ${var.stuck_on} ] || exec sleep 3600"]
      }

      resources {
        cpu    = 20
        memory = 32
      }
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args = [
          "-c",
          <<-SH
            [ ${node.unique.name} != ${var.deaf_on} ] || exec sleep 3600
            # A simulated agent that runs as a process is that program itself.
            exec "$(command -v "$0" || echo /proc/$PPID/exe)" workload -version ${var.version}
          SH
          ,
          "/usr/local/bin/rehearse-agent",
        ]
      }

      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}
