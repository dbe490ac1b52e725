variable "version" {
  default = "1"
}

variable "count" {
  default = 2
}

variable "currency" {
  default = "EUR"
}

job "shop" {
  update {
    min_healthy_time = "1s"
  }

  migrate {
    min_healthy_time = "1s"
  }

  group "shop" {
    count          = var.count
    shutdown_delay = "2s"

    network {
      port "http" {
        to = 8000
      }
    }

    service {
      name     = "shop"
      provider = "nomad"
      port     = "http"

      check {
        type     = "http"
        path     = "/health"
        interval = "1s"
        timeout  = "1s"
      }
    }

    task "shop" {
      driver = "docker"

      config {
        image = "registry.example.com/shop:${var.version}"
        args  = ["serve"]
        ports = ["http"]
      }

      env {
        VERSION  = var.version
        CURRENCY = var.currency
      }
    }
  }
}
