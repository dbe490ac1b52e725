# For `--snapshot`, `--agent-config`, `--from` and `--like`. It has no clients, so no task of a snapshot can run.

scenario "cluster-upgrade" {
  description = "the servers are upgraded one by one: the state is still there, and the new version takes all jobs and agents' files as they are"

  needs {
    servers = 1
    nomad   = ">= 1.4"
  }
  cluster {
    clients = 0
  }

  before_upgrade {}

  for_each {
    agents = followers_then_leader

    upgrade {
      on = each
    }
    expect "voters" {
      within = var.start_within
    }
  }
  expect "versions" {
    different = 1
  }

  after_upgrade {}
}

variable "start_within" {
  type        = string
  default     = "90s"
  description = "How long an upgraded server may take to load its state and be healthy."
}
