job "long" {
  type = "batch"

  group "main" {
    task "sleep" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args    = ["3617"]
      }
    }
  }
}
