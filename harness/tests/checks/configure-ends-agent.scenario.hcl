# failed: after its change of settings, `server-1` exited with code 1

scenario "configure-ends-agent" {
  description = "a server refuses its new setting"

  needs {
    servers = 1
    clients = 0
  }

  configure {
    on  = leader
    set = { "server.num_schedulers" = "9999" }
  }
}
