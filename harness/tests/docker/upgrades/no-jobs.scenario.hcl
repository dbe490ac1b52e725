scenario "no-jobs" {
  description = "a server without jobs is upgraded"

  cluster {
    servers = 1
    clients = 0
  }

  before_upgrade {}
  upgrade {
    on = "server-1"
  }
  expect "voters" {}
  after_upgrade {}
}
