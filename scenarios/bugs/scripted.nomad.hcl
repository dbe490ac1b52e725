job "scripted" {
  group "main" {
    update {
      min_healthy_time = "1s"
    }
    task "sleep" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args    = ["3617"]
      }
      template {
        destination = "local/value"
        data        = "{{ with nomadVar \"nomad/jobs/scripted\" }}{{ .value }}{{ end }}"
        change_mode = "script"
        splay       = "0s"
        change_script {
          command = "/bin/sh"
          args    = ["-c", "exit 0"]
        }
      }
    }
  }
}
