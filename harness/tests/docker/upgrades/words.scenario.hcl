scenario "words" {
  description = "the words that bug reports need do what they say"

  cluster {
    servers = 1
    clients = 1
    set     = { "client.node_class" = "small" }
  }

  add_client {}
  expect "nodes" {
    ready  = 2
    within = "60s"
  }
  call {
    path  = "/v1/nodes"
    check = { "[*].NodeClass" = "small" }
    save  = { node = "[0].ID" }
  }
  call {
    path  = "/v1/node/${saved.node}"
    check = { ID = saved.node }
  }

  # It fails the first time.
  exec {
    on      = "client-2"
    command = ["sh", "-c", "! mkdir /tmp/${saved.node}"]
    within  = "10s"
  }
  put_variable {
    path  = "a/b"
    items = { colour = "green" }
  }
  call {
    path  = "/v1/var/a/b"
    check = { "Items.colour" = "green" }
  }

  submit {
    job = builtin.whoami-service
  }
  pause_deployment {
    job = "whoami"
  }
  call {
    path  = "/v1/job/whoami/deployment"
    check = { Status = "paused" }
  }
  pause_deployment {
    job    = "whoami"
    resume = true
  }
  expect "registered" {
    service   = "whoami"
    instances = 3
    within    = "60s"
  }
  expect "task_event" {
    job      = "whoami"
    contains = "Started"
    within   = "30s"
  }
  expect "task_output" {
    job      = "whoami"
    contains = "listening on port"
    within   = "30s"
  }
  expect "failed_allocations" {
    job    = "whoami"
    count  = 0
    within = "5s"
  }

  submit {
    job = builtin.yearly
  }
  force_periodic {
    job = "yearly"
  }
  expect "completed" {
    job         = "yearly"
    allocations = 1
    within      = "60s"
  }
}
