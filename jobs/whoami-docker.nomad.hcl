# whoami-docker: the web servers of `whoami`, as containers (driver `docker`).
#
# The image can be any that contains the program `rehearse-agent`. `rehearse up` makes one on this machine.
# Each node needs a Docker engine that its agent may use. Clients that `rehearse` starts use the engine of
# this machine.
#
# Takes Nomad 1.1.0 or later.

variable "image" {
  type        = string
  description = "An image that contains the program `rehearse-agent`, from a registry that the nodes can reach."
  default     = "registry.example.com/rehearse-agent:1"
}

job "whoami-docker" {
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
      # A free port on the node leads to port 8080 in the container. NOMAD_PORT_http is the port in the
      # container.
      port "http" {
        to = 8080
      }
    }

    task "server" {
      driver = "docker"

      config {
        image      = var.image
        entrypoint = ["/usr/local/bin/rehearse-agent"]
        args       = ["workload", "-version", "${NOMAD_META_version}"]
        ports      = ["http"]

        # Use the image that the node has. Pull it only if it is missing.
        force_pull = false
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
