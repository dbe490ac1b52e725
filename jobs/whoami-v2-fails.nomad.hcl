# whoami-v2-fails: a new version of `whoami` that fails. Each instance exits with 3 at once. Nomad stops the
# update after the first instance, and goes back to the old version. The other two instances keep serving all
# the time.
#
# Takes Nomad 1.1.0 or later.

job "whoami" {
  datacenters = ["dc1"]
  type        = "service"

  group "web" {
    count = 3

    # How a new version replaces the old one.
    update {
      # One instance at a time, so the other two keep serving.
      max_parallel = 1

      # An instance is healthy after its task has run for this long. There are no checks, because they need
      # Consul or Nomad 1.4.
      health_check     = "task_states"
      min_healthy_time = "1s"

      # An instance that is not healthy by then counts as failed.
      healthy_deadline = "10s"

      # If no instance becomes healthy for this long, the deployment fails. Nomad replaces a failed instance
      # again and again, so the default would be 10 minutes.
      progress_deadline = "15s"

      # After a failure, go back to the last stable version.
      auto_revert = true
    }

    # Do not restart the task: the allocation is unhealthy after the first failure.
    restart {
      attempts = 0
      interval = "30s"
      delay    = "1s"
      mode     = "fail"
    }

    network {
      # A free port on the node. The task finds its number in NOMAD_PORT_http.
      port "http" {}
    }

    task "server" {
      # The task uses the file system and network of the agent, without isolation and without an image.
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", "${NOMAD_META_version}", "-exit", "3"]
      }

      meta {
        version = "2-fails"
      }

      # Nomad sets many variables for a task, but none with the name of its node.
      env {
        NODE = "${node.unique.name}"
      }

      # Before it exits, the task finishes the requests that it has started.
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
