job "fenced" {
  group "main" {
    count = 4
    disconnect {
      stop_on_client_after = "15s"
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
