scenario "bug-script-after-restart" {
  description = "a template changes while the client's agent restarts: the new agent passes its script to the task's driver"

  incident {
    what = "After a restart of the agent, a template's script did not run. Seen in 1.7.7, not in 1.9.7."
    link = "https://github.com/hashicorp/nomad/issues/15851"
  }

  needs {
    capabilities = ["real-nomad"]
    nomad        = ">= 1.4"
  }
  cluster {
    servers = 1
    clients = 1
  }

  put_variable {
    path  = "nomad/jobs/scripted"
    items = { value = "one" }
  }
  submit {
    job = "scripted.nomad.hcl"
  }
  expect "deployment" {
    job = "scripted"
  }
  inject "stop" {
    on         = "client-1"
    keep_tasks = true
  }
  put_variable {
    path  = "nomad/jobs/scripted"
    items = { value = "two" }
  }
  heal "stop" {}
  expect "task_event" {
    job      = "scripted"
    contains = " script /bin/sh"
    within   = "30s"
  }

  # The script may still fail for another reason: in our containers, the helper process of Nomad 1.9.7 ends at it.
  expect "task_event" {
    job      = "scripted"
    contains = "doesn't support the exec operation"
    never    = "1s"
  }
}
