variable "namespace" {
  default = "default"
}

variable "shell" {
  default = "/bin/sh"
}

job "sign" {
  namespace = var.namespace

  group "g" {
    service {
      name     = "sign"
      provider = "consul"
    }

    task "t" {
      driver = "raw_exec"

      config {
        command = var.shell
        args    = ["-c", "exec sleep 3600"]
      }

      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
