job "sleep" {
  group "sleep" {
    restart {
      delay = "1s"
    }

    task "sleep" {
      driver = "docker"
      config {
        image   = "localhost/sleep:1"
        command = "/bin/sleep"
        args    = ["infinity"]
      }
    }
  }
}
