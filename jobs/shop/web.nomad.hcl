# The shop's web servers. `POST /orders` adds an order, and `GET /orders` counts them.

variable "web_image" {
  default = "python:3-alpine"
}

job "web" {
  update {
    min_healthy_time = "3s"
    auto_revert      = true
  }

  migrate {
    min_healthy_time = "3s"
  }

  group "web" {
    count = 3

    # Time for the proxy to learn that an instance is about to end.
    shutdown_delay = "8s"

    constraint {
      attribute = "${node.class}"
      value     = "app"
    }

    spread {
      attribute = "${node.unique.id}"
    }

    network {
      port "http" {
        to = 8000
      }
    }

    service {
      name     = "web"
      provider = "nomad"
      port     = "http"

      # Nomad lists an instance before it listens, so the proxy must try another one.
      tags = [
        "traefik.enable=true",
        "traefik.http.routers.web.rule=Host(`shop.test`)",
        "traefik.http.routers.web.middlewares=again",
        "traefik.http.middlewares.again.retry.attempts=4",
      ]

      check {
        type     = "http"
        path     = "/health"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "web" {
      driver = "docker"

      config {
        image      = var.web_image
        ports      = ["http"]
        entrypoint = ["python3"]
        args       = ["/local/web.py"]
      }

      resources {
        cpu = 500
      }

      # The program reads this file for each request, so a new address needs no restart.
      template {
        destination = "local/store"
        change_mode = "noop"
        data        = "{{ range nomadService \"store\" }}{{ .Address }} {{ .Port }}{{ end }}"
      }

      template {
        destination = "local/web.py"
        data        = <<-EOT
          import pathlib, signal, socket, sys
          from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

          def add_orders(count: int) -> int:
              host, port = pathlib.Path("/local/store").read_text().split()
              with socket.create_connection((host, int(port)), 2) as store:
                  store.sendall(b"INCRBY orders %d\r\n" % count)
                  return int(store.recv(99)[1:])

          class Shop(BaseHTTPRequestHandler):
              def answer(self) -> None:
                  try:
                      is_check = self.path == "/health"
                      status, text = 200, "ok" if is_check else f"{add_orders(self.command == 'POST')} orders"
                  except (OSError, ValueError) as error:
                      status, text = 500, f"no store: {error}"
                  self.send_response(status)
                  self.end_headers()
                  self.wfile.write(text.encode())

              do_GET = do_POST = answer

          signal.signal(signal.SIGTERM, lambda *_: sys.exit())
          ThreadingHTTPServer.request_queue_size = 128
          ThreadingHTTPServer(("", 8000), Shop).serve_forever()
        EOT
      }
    }
  }
}
