# Two federated regions. They share gossip and the certificate authority, and the second region copies the
# access control of the first. Each region has its own leader and its own Raft log, so a failure of one
# region, or of the connection between them, must not affect the other. Requests for the other region are
# forwarded, and refused with an error if there is no connection.

scenario "two-regions" {
  description = "two federated regions: requests, jobs and access control work across both; a crashed leader affects only its own region; a broken connection between them loses no write, and recovers"

  needs {
    servers = 3
    clients = 1
    regions = ["east", "west"]
  }

  # Every server knows both regions.
  for_each {
    agents = all(server)

    call {
      at    = each
      path  = "/v1/regions"
      check = { "[0]" = "east", "[1]" = "west" }
    }
  }
  region "west" {
    for_each {
      agents = all(server)

      call {
        at    = each
        path  = "/v1/regions"
        check = { "[0]" = "east", "[1]" = "west" }
      }
    }
  }

  # The nodes of each region can be listed through the other one. The region that gets the request checks the
  # token.
  call {
    path  = "/v1/nodes?region=west"
    check = { "[0].Name" = "west-client-1" }
  }
  region "west" {
    call {
      path  = "/v1/nodes?region=east"
      check = { "[0].Name" = "client-1" }
    }
  }
  call {
    path   = "/v1/nodes?region=west"
    token  = "none"
    status = 403
  }

  # The job is sent to a server in the east with the region "west". It runs in the west, and the east does not
  # know it.
  submit {
    job = builtin.whoami
    to  = "west"
  }
  region "west" {
    expect "deployment" {
      job         = "whoami"
      measured_as = "deploy_ms"
    }
    expect "service" {
      job       = "whoami"
      port      = "http"
      instances = 3
      version   = "1"
    }
  }
  call {
    path   = "/v1/job/whoami"
    status = 404
  }
  call {
    path  = "/v1/job/whoami?region=west"
    check = { Region = "west" }
  }

  # Tokens and policies of the first region work in the second one as soon as its leader has copied them. The
  # leader reads changes with a blocking query, and tries again 30 s after an error (`nomad/config.go`,
  # `ReplicationBackoff`). A policy that is written in the west is forwarded to the east.
  call {
    method = "PUT"
    path   = "/v1/acl/policy/rehearse-readers"
    body   = { Name = "rehearse-readers", Rules = "namespace \"default\" { policy = \"read\" }" }
  }
  region "west" {
    call {
      path   = "/v1/acl/policy/rehearse-readers"
      check  = { Name = "rehearse-readers" }
      within = "40s"
    }
    call {
      path   = "/v1/nodes"
      token  = "global"
      within = "40s"
    }
    call {
      method = "PUT"
      path   = "/v1/acl/policy/rehearse-writers"
      body   = { Name = "rehearse-writers", Rules = "namespace \"default\" { policy = \"write\" }" }
    }
  }
  call {
    path  = "/v1/acl/policy/rehearse-writers"
    check = { Name = "rehearse-writers" }
  }

  # The leader of the west crashes. The east is not affected.
  region "east" {
    start "leader_watch" {}
    start "writer" {
      rate = var.writes
    }
  }
  region "west" {
    start "leader_watch" {}
    start "writer" {
      rate = var.writes
    }
    start "load" {
      job  = "whoami"
      port = "http"
      rate = var.requests
    }
    hold {
      lasting = "2s"
    }
    inject "kill" {
      on = leader
    }

    # As in a single region: followers miss the leader after 1 to 2 s, and the election takes 1 to 2 s, more
    # if votes are split.
    expect "leader" {
      within      = "15s"
      measured_as = "new_leader_ms"
    }
    heal "kill" {}

    # Autopilot waits for 10 s, and checks every 2 s.
    expect "voters" {
      measured_as = "voter_again_ms"
    }
  }

  # The regions are disconnected from each other. Each must keep working.
  region "west" {
    inject "partition" {
      on = everyone
    }
    expect "leader" {
      throughout = "5s"
    }
    expect "voters" {
      within = "10s"
    }
  }
  expect "leader" {
    throughout = "5s"
  }
  expect "voters" {
    within = "10s"
  }

  # A server forwards requests for the other region until gossip reports all servers there as failed. That
  # takes a while. Connections time out after 40 s (yamux: 30 s between keepalives, 10 s for an answer).
  # Members are reported as failed after at most 180 s (memberlist's WAN settings: 6 times 6 times 5 s, if too
  # few others confirm it), and are probed within 25 s. After that, the answer is `No path to region`.
  call {
    path     = "/v1/nodes?region=west"
    status   = 500
    contains = "No path to region"
    within   = "240s"
  }
  region "west" {
    call {
      path     = "/v1/nodes?region=east"
      status   = 500
      contains = "No path to region"
      within   = "240s"
    }

    # The copied token still works.
    call {
      path = "/v1/nodes"
    }
  }

  # Only the first region can change access control. The second one gets the change when the regions are
  # connected again.
  call {
    method = "DELETE"
    path   = "/v1/acl/policy/rehearse-readers"
  }
  region "west" {
    call {
      path = "/v1/acl/policy/rehearse-readers"
    }
    call {
      method = "DELETE"
      path   = "/v1/acl/policy/rehearse-writers"
      status = 500
    }
  }

  heal "partition" {}

  # Each server tries to reach a failed member every 30 s (serf's `ReconnectInterval`). Gossip then informs
  # the others. This may take up to three attempts.
  call {
    path   = "/v1/nodes?region=west"
    check  = { "[0].Name" = "west-client-1" }
    within = "90s"
  }
  region "west" {
    call {
      path   = "/v1/nodes?region=east"
      check  = { "[0].Name" = "client-1" }
      within = "90s"
    }

    # A hanging query of the leader that copies access control times out with its connection (40 s), and is
    # repeated 30 s later.
    call {
      path   = "/v1/acl/policy/rehearse-readers"
      status = 404
      within = "90s"
    }
    call {
      method = "DELETE"
      path   = "/v1/acl/policy/rehearse-writers"
      within = "90s"
    }
  }

  stop {}

  measure "east_leader_changes" {
    at_most = 0
  }

  # A write usually takes milliseconds. The limit is for busy machines.
  measure "east_write_gap_ms" {
    at_most = "5s"
  }
  measure "west_leader_changes" {
    at_most = 1
  }
  measure "west_leaderless_ms" {
    at_most = "15s"
  }

  # Servers hold a write for up to 5 s while there is no leader, so the gap may be longer than the election.
  measure "west_write_gap_ms" {
    at_most = "20s"
  }
  measure "west_requests_lost" {
    at_most = 0
  }
}

variable "writes" {
  type        = number
  default     = 20
  description = "Writes per second in each region, through all its servers."
}

variable "requests" {
  type        = number
  default     = 20
  description = "Requests per second to the service in the west."
}
