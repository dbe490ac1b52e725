# failed: the job is not registered
# variant

scenario "settled-vanished-job" {
  description = "a command may have stopped the job, but no step says so"

  needs {
    servers = 1
    clients = 1
  }

  sample_job {
    job  = "chore"
    type = "batch"
  }
  expect "completed" {
    job         = "chore"
    allocations = 1
    within      = "90s"
  }
  exec {
    on      = leader
    command = ["/bin/true"]
  }
  call {
    method = "PUT"
    path   = "/v1/system/gc"
  }
  call {
    path   = "/v1/job/chore"
    status = 404
    within = "30s"
  }
  expect "settled" {
    job    = "chore"
    within = "2s"
  }
}
