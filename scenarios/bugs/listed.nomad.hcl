job "listed" {
  group "main" {
    network {
      port "http" {}
    }
    service {
      name     = "listed"
      port     = "http"
      provider = "nomad"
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
