# whoami-consul: the web servers of `whoami`, registered with Consul. Each also watches the list of the others, so it
# depends on its Consul agent while it runs. It needs `--consul`.
#
# Takes Nomad 1.1.0 or later.

variable "version" {
  default = "1"
}

job "whoami" {
  datacenters = ["dc1"]

  group "web" {
    count = 3

    # Consul no longer lists an instance for this long before it ends.
    shutdown_delay = "2s"

    update {
      max_parallel     = 1
      min_healthy_time = "1s"
    }

    spread {
      attribute = "${node.unique.id}"
    }

    network {
      port "http" {}
    }

    service {
      name = "whoami"
      port = "http"

      check {
        type     = "http"
        path     = "/health"
        interval = "1s"
        timeout  = "2s"
      }
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", var.version]
      }

      template {
        destination = "local/peers"
        data        = "peers: {{ range service \"whoami\" }}{{ .Address }}:{{ .Port }} {{ end }}"

        # The program ignores this signal. With "noop", Nomad would not notice that the template has failed.
        change_mode   = "signal"
        change_signal = "SIGWINCH"
      }

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
