variable "version" {
  default = "1"
}

job "paused" {
  group "main" {
    count = 2
    update {
      min_healthy_time  = "3s"
      healthy_deadline  = "12s"
      progress_deadline = "15s"
    }
    task "sleep" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args    = ["3617"]
      }
      env {
        VERSION = var.version
      }
    }
  }
}
