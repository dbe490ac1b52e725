# whoami-exec: the web servers of `whoami`, isolated from the node (driver `exec`).
#
# The task gets its own file system with copies of /bin, /etc, /lib, /usr and so on, its own namespaces,
# limits for memory and processor, and another user than the agent's. This needs Linux and an agent that runs
# as root, so clients that `rehearse` starts do not offer it.
#
# Takes Nomad 1.1.0 or later.

job "whoami-exec" {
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
      driver = "exec"

      config {
        # A path in the task's own file system. The agent creates that with copies of some folders of the
        # node.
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
