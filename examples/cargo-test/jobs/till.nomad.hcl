job "till" {
  update {
    min_healthy_time = "1s"
  }

  group "till" {
    count = 3

    volume "receipts" {
      type   = "host"
      source = "receipts"
    }

    network {
      port "http" {
        to = 8000
      }
    }

    task "shop" {
      driver = "docker"

      config {
        image = "registry.example.com/shop:1"
        args  = ["serve"]
        ports = ["http"]
      }

      env {
        VERSION  = "1"
        CURRENCY = "EUR"
      }

      volume_mount {
        volume      = "receipts"
        destination = "/receipts"
      }
    }
  }
}
