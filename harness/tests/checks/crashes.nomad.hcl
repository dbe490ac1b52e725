job "crashes" {
  datacenters = ["dc1"]

  group "g" {
    restart {
      attempts = 9
      delay    = "100ms"
    }

    task "t" {
      driver = "raw_exec"

      config {
        command = "/bin/sh"
        args    = ["-c", "echo >>local/starts; [ $(wc -l <local/starts) = 6 ] && exec sleep 3600"]
      }
    }
  }
}
