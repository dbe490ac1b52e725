# inconclusive: `server-1` exited with code 1: Error loading configuration

scenario "agent-ends" {
  description = "an agent ends, and its log has the cause"

  needs {
    servers = 1
    clients = 1
  }

  exec {
    on      = "server-1"
    command = ["/bin/cp", "/bin/true", "/etc/nomad.d/broken.hcl"]
  }
  restart {
    on = "server-1"
  }
  hold {
    lasting = "30s"
  }
}
