# whoami-vault: the web servers of `whoami`, which take the version that they report from a secret in Vault. It needs
# `--vault`.
#
# Takes Nomad 1.7.0 or later.

# The program reads its file again for each request, so it needs no restart. Nomad's default is "restart".
variable "change_mode" {
  default = "signal"
}

job "whoami" {
  datacenters = ["dc1"]

  group "web" {
    count = 3

    update {
      min_healthy_time = "1s"
    }

    spread {
      attribute = "${node.unique.id}"
    }

    network {
      port "http" {}
    }

    task "server" {
      driver = "raw_exec"

      # Like most real programs, it takes some seconds to start.
      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version-file", "${NOMAD_SECRETS_DIR}/version", "-start-delay", "6s"]
      }

      vault {}

      template {
        destination = "secrets/version"
        data        = "{{ with secret \"rehearse/whoami\" }}{{ .Data.version }}{{ end }}"

        # The program ignores this signal. With "noop", Nomad would not notice that the template has failed.
        change_mode   = var.change_mode
        change_signal = "SIGWINCH"
        splay         = "1s"

        # By default, Nomad writes the file only after 5 s without a read of the secret.
        wait {
          min = "100ms"
          max = "1s"
        }
      }

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
