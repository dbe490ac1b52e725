job "invoice" {
  type = "batch"

  parameterized {
    meta_required = ["items"]
  }

  group "invoice" {
    restart {
      attempts = 0
    }

    task "invoice" {
      driver = "exec"

      config {
        command = "/usr/local/bin/shop"
        args    = ["invoice"]
      }

      template {
        destination = "local/env"
        env         = true
        data        = "CURRENCY={{ with nomadVar \"nomad/jobs/invoice\" }}{{ .currency }}{{ end }}"
      }
    }
  }
}
