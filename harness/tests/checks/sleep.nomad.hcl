variable "seconds" {
  default = "3600"
}

job "sleep" {
  datacenters = ["dc1"]
  type        = "batch"

  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = [var.seconds]
      }
      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
