variable "colour" {
  default = "green"
}

job "stored" {
  type = "batch"
  meta {
    colour = var.colour
  }
  parameterized {}

  group "work" {
    task "work" {
      driver = "raw_exec"
      config {
        command = "/bin/true"
      }
    }
  }
}
