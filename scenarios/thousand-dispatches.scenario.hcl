# Many small jobs put load on the scheduler, on the clients' reports and on their garbage collection. None may be
# lost, and none may run twice. Takes some minutes.

scenario "thousand-dispatches" {
  description = "a thousand jobs are dispatched: each succeeds, exactly once"

  # A thousand processes keep a small machine busy. With timers that run ten times faster, clients would miss
  # heartbeats and be reported as down.
  needs {
    max_time_scale = 2
  }

  submit {
    job = builtin.parameterized
  }
  parallel {
    # All agents share this machine's processors. With a thousand tasks at once, they would miss their heartbeats.
    dispatch {
      job   = "parameterized"
      meta  = { who = "one of many" }
      times = var.children
      paced = true
    }

    # This does not depend on Nomad's timers, but on how fast this machine starts processes.
    expect "completed" {
      job         = "parameterized"
      allocations = var.children
      measured_as = "all_done_ms"
    }
  }
}

variable "children" {
  type        = number
  default     = 1000
  description = "How many jobs are dispatched."
}
