# template: a job file with variables, and a configuration file that is written for each task.
#
# `var.*` and `local.*` are filled in when you submit the job, `${...}` when it is placed on a node. The
# client fills in `{{ ... }}` before the task starts, and again whenever the values change.
#
#   nomad job run -var greeting=Welcome template.nomad.hcl
#
# Takes Nomad 1.1.0 or later.

variable "greeting" {
  type        = string
  description = "The greeting."
  default     = "Hello"
}

variable "count" {
  type    = number
  default = 1
}

locals {
  name = "${lower(var.greeting)}-${var.count}"
}

job "template" {
  datacenters = ["dc1"]
  type        = "service"

  group "web" {
    count = var.count

    network {
      port "http" {}
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", "${GREETING}"]
      }

      # A configuration file for the program.
      template {
        destination = "local/app.conf"
        change_mode = "restart"

        data = <<EOT
name = "${local.name}"
dc   = "{{ env "NOMAD_DC" }}"
port = {{ env "NOMAD_PORT_http" }}
EOT
      }

      # Lines of the form NAME=value become environment variables of the task.
      template {
        destination = "secrets/app.env"
        env         = true

        data = <<EOT
GREETING={{ env "NOMAD_META_greeting" | toUpper }}
EOT
      }

      meta {
        greeting = var.greeting
      }

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
