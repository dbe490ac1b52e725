job "waiting" {
  type = "batch"
  periodic {
    cron = "0 0 1 1 *"
  }
  group "g" {
    restart {
      attempts = 0
    }
    reschedule {
      attempts = 0
    }
    task "t" {
      driver = "raw_exec"
      template {
        destination = "local/x"
        data        = "{{ with nomadVar \"nomad/jobs/waiting\" }}{{ .host }}{{ end }}"
      }
      config {
        command = "/bin/cat"
        args    = ["local/x"]
      }
      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}
