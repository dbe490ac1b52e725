variable "memory" {
  default = 16
}

variable "delay" {
  default = "0s"
}

job "slow" {
  datacenters = ["dc1"]
  type        = "service"

  group "g" {
    update {
      health_check     = "task_states"
      min_healthy_time = "1s"
    }

    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["3600"]
      }
      shutdown_delay = var.delay
      resources {
        cpu    = 20
        memory = var.memory
      }
    }
  }
}
