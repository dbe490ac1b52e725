# A new client starts and asks the EC2 API for the servers, but the API refuses all requests. The client must
# keep trying, and join the cluster without help when the API works again.

scenario "ec2-api-away" {
  description = "a new client cannot find the servers because the EC2 API rejects requests for a while: it joins when the API works again"

  incident {
    what = "For hours, EC2 refused requests and did not start new machines."
    link = "https://aws.amazon.com/message/101925"
  }

  incident {
    what = "Agents stopped looking for the servers after a single refused request."
    link = "https://github.com/hashicorp/nomad/issues/24560"
  }

  submit {
    job = builtin.whoami
  }
  expect "deployment" {
    job = "whoami"
  }

  # A new leader notices the loss of a node only after its next heartbeat or after 5 minutes
  # (`failover_heartbeat_ttl`). The previous scenario may have ended with an election.
  wait_for_heartbeats {}

  inject "ec2-away" {
    on = node_running("whoami")
  }

  # A heartbeat every 10 to 20 s, and 10 s of grace.
  expect "nodes" {
    ready  = 2
    within = "60s"
  }
  expect "allocations" {
    job     = "whoami"
    running = 3
  }
  heal "ec2-away" {}

  # The client asks again after `retry_interval` (2 s in this cluster). Then it registers at once, or after 15 to
  # 30 s if the first attempt fails.
  expect "nodes" {
    ready       = 3
    measured_as = "found_ms"
  }
}
