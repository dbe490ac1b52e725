# A user's job: its own namespace, region and datacenter, a variable without a default, and a canary.

variable "text" {
  type = string
}

job "site" {
  namespace   = "web"
  region      = "europe"
  datacenters = ["dublin"]

  group "site" {
    count = 2

    update {
      canary           = 1
      min_healthy_time = "1s"
    }

    network {
      port "www" {}
    }

    service {
      name     = "site"
      provider = "nomad"
      port     = "www"

      check {
        type     = "http"
        path     = "/"
        interval = "1s"
        timeout  = "1s"
      }
    }

    shutdown_delay = "2s"

    task "site" {
      driver = "raw_exec"

      config {
        command = "/usr/bin/python3"
        args    = ["-m", "http.server", "--directory", "local", "${NOMAD_PORT_www}"]
      }

      template {
        data        = var.text
        destination = "local/index.html"
      }

      resources {
        cpu    = 50
        memory = 64
      }
    }
  }
}
