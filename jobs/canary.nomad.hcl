# canary: the same small web servers as in `whoami`, updated with a canary.
#
# A new version first starts one instance beside the old ones, and waits until it is promoted. If it fails,
# Nomad goes back to the old version. `fails_after` makes a version that fails. The deadlines are short, so
# that you see this soon. With as many `canaries` as instances, this is a blue/green deployment. With 0, it is
# a rolling update.
#
# Takes Nomad 1.1.0 or later.

variable "version" {
  type    = string
  default = "1"
}

# After this time the task exits. A good version runs longer than any test.
variable "fails_after" {
  type    = string
  default = "24h"
}

variable "canaries" {
  type    = number
  default = 1
}

# If this is true, a failed deployment brings back the last stable version.
variable "auto_revert" {
  type    = bool
  default = true
}

job "canary" {
  datacenters = ["dc1"]
  type        = "service"

  group "web" {
    count = 3

    update {
      max_parallel = 1

      # The number of instances of the new version that run beside the old ones until the version is promoted.
      canary = var.canaries

      auto_revert = var.auto_revert

      # There are no checks, because they need Consul or Nomad 1.4.
      health_check     = "task_states"
      min_healthy_time = "2s"
      healthy_deadline = "15s"

      # Nomad replaces a failed instance of a service again and again, so a deployment fails only after this
      # time.
      progress_deadline = "20s"
    }

    # Do not restart the task: the allocation is unhealthy after the first failure.
    restart {
      attempts = 0
      interval = "30s"
      delay    = "1s"
      mode     = "fail"
    }

    network {
      port "http" {}
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", "${NOMAD_META_version}", "-fail-after", "${NOMAD_META_fails_after}"]
      }

      meta {
        version     = var.version
        fails_after = var.fails_after
      }

      env {
        NODE = "${node.unique.name}"
      }

      kill_signal  = "SIGTERM"
      kill_timeout = "5s"

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
