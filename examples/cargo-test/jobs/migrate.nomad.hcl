variable "password" {
  default = "correct-horse"
}

job "migrate" {
  type        = "batch"
  datacenters = ["eu-west-1a"]

  group "migrate" {
    restart {
      attempts = 0
    }

    reschedule {
      attempts = 0
    }

    task "migrate" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "[ $PASSWORD = correct-horse ] || { echo cannot log in with $PASSWORD >&2; exit 1; }"]
      }

      env {
        PASSWORD = var.password
      }
    }
  }
}
