# whoami-disconnect: the web servers of `whoami`, on nodes that are sometimes disconnected.
#
# `disconnect` lets a disconnected node come back within five minutes. Until then, other nodes run
# replacements. When the node is back, its own instances stay, and the replacements stop. Without this block,
# allocations are lost as soon as their node misses its heartbeats.
#
# Takes Nomad 1.8.0 or later.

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
      healthy_deadline = "30s"

      # If no instance becomes healthy for this long, the deployment fails.
      progress_deadline = "2m"
    }

    disconnect {
      lost_after = "5m"
      replace    = true
      reconcile  = "keep_original"
    }

    # A crashed task is restarted on its node, up to twice in half a minute. After that, the allocation fails,
    # and the scheduler places another one.
    restart {
      attempts = 2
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
        args    = ["workload", "-version", "${NOMAD_META_version}"]
      }

      meta {
        version = "1"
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
