# The Docker daemon is restarted, e.g. by an upgrade of its package. That ends all containers on it, not only those
# of the cluster. So this scenario runs only if you give the command:
#
#   rehearse run engine-restart --restart-engine-with 'sudo systemctl restart docker'
#
# The state is on disk, so all acknowledged writes must still be there, and the job must run again.

scenario "engine-restart" {
  description = "the Docker daemon is restarted under the agents: a leader is elected, no acknowledged write is lost, and the service runs again"

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_ms"
  }
  expect "service" {
    job       = "whoami"
    port      = "http"
    instances = 3
    version   = "1"
  }

  start "writer" {
    rate = var.writes
  }
  hold {
    lasting = "2s"
  }

  inject "restart-engine" {
    on = everyone
  }
  heal "restart-engine" {}

  # The servers find each other again and elect a leader.
  expect "leader" {
    measured_as = "leader_again_ms"
  }
  expect "voters" {}

  # If its first attempt fails, a client tries to reach the servers again after 15 to 30 s.
  expect "nodes" {
    measured_as = "nodes_again_ms"
  }

  # The tasks have ended with their client. The client starts them again, or the servers place them elsewhere.
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    version     = "1"
    measured_as = "service_again_ms"
  }

  stop {}
}

variable "writes" {
  type        = number
  default     = 20
  description = "Writes per second through all servers."
}
