scenario "bug-updated-while-starting" {
  description = "an allocation becomes healthy, although it was updated in place as it started"

  needs {
    nomad = ">= 1.6"
  }
  cluster {
    servers = 1
    clients = 3
  }

  # It is a race, so each job is updated after another delay. A pass does not prove a fix.
  sample_job {
    job   = "web-1"
    count = 4
  }
  hold {
    lasting = "100ms"
  }
  sample_job {
    job   = "web-1"
    count = 5
  }
  hold {
    lasting = "1s"
  }
  sample_job {
    job   = "web-2"
    count = 4
  }
  hold {
    lasting = "150ms"
  }
  sample_job {
    job   = "web-2"
    count = 5
  }
  hold {
    lasting = "1s"
  }
  sample_job {
    job   = "web-3"
    count = 4
  }
  hold {
    lasting = "200ms"
  }
  sample_job {
    job   = "web-3"
    count = 5
  }
  hold {
    lasting = "1s"
  }
  sample_job {
    job   = "web-4"
    count = 4
  }
  hold {
    lasting = "250ms"
  }
  sample_job {
    job   = "web-4"
    count = 5
  }
  hold {
    lasting = "1s"
  }
  sample_job {
    job   = "web-5"
    count = 4
  }
  hold {
    lasting = "300ms"
  }
  sample_job {
    job   = "web-5"
    count = 5
  }
  hold {
    lasting = "1s"
  }
  sample_job {
    job   = "web-6"
    count = 4
  }
  hold {
    lasting = "400ms"
  }
  sample_job {
    job   = "web-6"
    count = 5
  }
  hold {
    lasting = "1s"
  }
  expect "settled" {
    within = "40s"
  }
}
