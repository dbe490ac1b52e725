# Nomad does not support a downgrade, but it is what operators try when an upgrade goes wrong. Whether it works depends
# on what the next version has written.

scenario "upgrade-and-back" {
  description = "the servers are upgraded, do some work, and go back one by one: the old version starts with their data, and places jobs"

  needs {
    nomad = ">= 1.4"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  for_each {
    agents = all(server)

    upgrade {
      on = each
    }
    expect "voters" {}
  }

  put_variable {
    path  = "shop/db"
    items = { colour = "green" }
  }
  submit {
    job = builtin.whoami-v2
  }
  expect "deployment" {
    job = "whoami"
  }

  # This makes the leader write its whole state to its disk, as every server does from time to time.
  snapshot {}

  for_each {
    agents = all(server)

    downgrade {
      on = each
    }
    expect "voters" {}
  }

  call {
    path     = "/v1/var/shop/db"
    contains = "green"
    within   = "30s"
  }
  scale {
    job   = "whoami"
    group = "web"
    count = 4
  }
  expect "allocations" {
    job     = "whoami"
    running = 4
  }
}
