variable "greeting" {
  default = "hello"
}

variable "image" {
  default = "localhost/rehearse-test/debian:13"
}

job "web" {
  datacenters = ["eu-west-1a"]

  update {
    min_healthy_time = "1s"
  }

  migrate {
    min_healthy_time = "1s"
  }

  group "web" {
    count          = 2
    shutdown_delay = "2s"

    network {
      port "http" {
        to = 8000
      }
    }

    service {
      name     = "web"
      provider = "nomad"
      port     = "http"

      check {
        type     = "http"
        path     = "/"
        interval = "1s"
        timeout  = "1s"
      }
    }

    task "web" {
      driver = "docker"

      config {
        image   = var.image
        init    = true
        command = "/usr/bin/busybox"
        args    = ["httpd", "-f", "-p", "8000", "-h", "/local"]
        ports   = ["http"]
      }

      template {
        destination = "local/index.html"
        data        = var.greeting
      }
    }
  }
}
