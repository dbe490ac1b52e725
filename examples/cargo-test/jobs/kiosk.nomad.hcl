# The shop on machines without Docker.
variable "version" {
  default = "1"
}

job "kiosk" {
  update {
    canary           = 1
    min_healthy_time = "1s"
  }

  group "kiosk" {
    network {
      port "http" {}
    }

    task "shop" {
      driver      = "raw_exec"
      kill_signal = "SIGTERM"

      artifact {
        source = "https://releases.example.com/${var.version}/shop"
      }

      config {
        command = "/bin/sh"
        args    = ["-c", "chmod +x local/shop && exec local/shop serve"]
      }

      env {
        VERSION  = var.version
        CURRENCY = "EUR"
      }
    }
  }
}
