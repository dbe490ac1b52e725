job "misspelt" {
  group "web" {
    cuont = 2

    task "web" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
      }
    }
  }
}
