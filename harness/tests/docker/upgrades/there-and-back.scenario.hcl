scenario "there-and-back" {
  description = "`everyone` includes the second region, whose server keeps its setting in both versions"

  needs {
    servers = 1
    clients = 0
    regions = ["east", "west"]
  }

  configure {
    on  = everyone
    set = { "server.job_default_priority" = 60 }
  }
  region "west" {
    upgrade {
      on = everyone
    }
    downgrade {
      on = last
    }
    call {
      path   = "/v1/agent/self"
      check  = { "config.Server.JobDefaultPriority" = 60 }
      within = "30s"
    }
  }
}
