variable "type" {
  default = "service"
}

job "nowhere" {
  datacenters = ["elsewhere"]
  type        = var.type

  group "g" {
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["3600"]
      }
    }
  }
}
