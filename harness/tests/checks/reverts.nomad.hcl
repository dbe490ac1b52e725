variable "seconds" {
  default = "600"
}

variable "healthy_after" {
  default = "1s"
}

job "reverts" {
  datacenters = ["dc1"]

  update {
    auto_revert      = true
    min_healthy_time = var.healthy_after
    # The first unhealthy instance fails the deployment.
    progress_deadline = "0s"
  }
  group "g" {
    restart {
      attempts = 0
      mode     = "fail"
    }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = [var.seconds]
      }
    }
  }
}
