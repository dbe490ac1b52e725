job "[[ var "job_name" . ]]" {
  datacenters = ["dc1"]
  type        = "service"

  group "web" {
    count = [[ var "count" . ]]

    update {
      health_check     = "task_states"
      min_healthy_time = "1s"
    }

    network {
      port "http" {}
    }

    task "server" {
      driver = "raw_exec"

      config {
        command = "/usr/local/bin/rehearse-agent"
        args    = ["workload", "-version", "[[ var "version" . ]]"]
      }

      shutdown_delay = "2s"

      resources {
        cpu    = 50
        memory = 32
      }
    }
  }
}
