variable "attempts" {
  default = 3
}

job "policy" {
  group "main" {
    restart {
      attempts = var.attempts
      delay    = "1s"
      mode     = "fail"
    }
    update {
      min_healthy_time = "1s"
    }
    task "sleep" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args    = ["3617"]
      }
    }
  }
}
