variable "namespace" {
  default = "default"
}

variable "type" {
  default = "batch"
}

variable "shell" {
  default = "/bin/sh"
}

job "chore" {
  namespace = var.namespace
  type      = var.type

  group "g" {
    restart {
      attempts = 0
      mode     = "fail"
    }

    task "t" {
      driver = "raw_exec"

      config {
        command = var.shell
        args    = ["-c", "true"]
      }

      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
