job "missing" {
  datacenters = ["dc1"]
  type        = "service"

  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/no/such/program"
      }
      resources {
        cpu    = 20
        memory = 16
      }
    }
  }
}
