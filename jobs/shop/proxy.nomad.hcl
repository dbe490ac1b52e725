# The shop's entrance: Traefik on every client. It finds the web servers among Nomad's services.

variable "proxy_image" {
  default = "traefik:v3"
}

job "proxy" {
  type = "system"

  group "proxy" {
    shutdown_delay = "2s"

    network {
      port "http" {
        static = 8000
      }
      port "admin" {
        static = 8080
      }
    }

    service {
      name     = "proxy"
      provider = "nomad"
      port     = "http"

      # Traefik listens before it has read its routes from Nomad. `/ping` is one of them, so the check waits for that.
      tags = [
        "traefik.enable=true",
        "traefik.http.routers.ping.rule=Path(`/ping`)",
        "traefik.http.routers.ping.entrypoints=traefik",
        "traefik.http.routers.ping.service=ping@internal",
      ]

      check {
        type     = "http"
        port     = "admin"
        path     = "/ping"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "traefik" {
      driver = "docker"

      # With this identity, it may ask its own client for the services.
      identity {
        env         = true
        change_mode = "restart"
      }

      resources {
        cpu = 500
      }

      config {
        image        = var.proxy_image
        network_mode = "host"
        entrypoint   = ["traefik"]
        args = [
          "--global.checknewversion=false",
          "--global.sendanonymoususage=false",
          "--entrypoints.web.address=:${NOMAD_PORT_http}",
          "--entrypoints.traefik.address=:${NOMAD_PORT_admin}",
          "--ping.manualrouting=true",
          "--providers.nomad.exposedbydefault=false",
          "--providers.nomad.refreshinterval=2s",
          "--providers.nomad.stale=true",
          "--providers.nomad.endpoint.address=unix://${NOMAD_SECRETS_DIR}/api.sock",
        ]
      }
    }
  }
}
