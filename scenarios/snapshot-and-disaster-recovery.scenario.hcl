# All servers lose their disks. New servers start with empty disks, and a snapshot restores jobs, nodes and
# tokens. The clients and their tasks run all the time.

scenario "snapshot-and-disaster-recovery" {
  description = "every server loses its data and a snapshot restores it: jobs and tokens are there again, the clients return, and the service runs"

  submit {
    job = builtin.whoami
  }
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

  snapshot {}

  # This change after the snapshot is lost with the disks.
  submit {
    job = builtin.batch
  }
  expect "completed" {
    job         = "batch"
    allocations = 3
  }

  inject "wipe" {
    on = all(server)
  }
  hold {
    lasting = "1s"
  }
  heal "wipe" {}

  # The servers find each other and start a new cluster. The restore waits for a leader.
  restore {}
  expect "leader" {
    measured_as = "restored_ms"
  }

  # From 1.4 to 1.8, a snapshot does not contain the root keys. They were in the folder `keystore` on the
  # servers' disks, and are lost. Without a key, nothing can be signed, so nothing is placed, and only the
  # servers' logs say so. Variables that were encrypted with the old key are lost, unless `keystore` was
  # saved, too.
  rotate_root_key {}

  call {
    path   = "/v1/job/whoami"
    check  = { "ID" = "whoami", "Stop" = false }
    within = "15s"
  }
  call {
    path   = "/v1/job/batch"
    status = 404
  }
  expect "voters" {}

  # Clients repeat a failed heartbeat after 1 to 30 s, and a failed registration after 15 to 30 s.
  expect "nodes" {
    measured_as = "nodes_again_ms"
  }
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    version     = "1"
    measured_as = "service_again_ms"
  }

  # Running tasks continue. To see whether the cluster works, it has to place something new. A client ignores
  # changes with a lower index than the last one that it saw, and the index of the restored servers is lower.
  # So it starts nothing new until the index is higher again, or until its agent is restarted.
  restart {
    on = all(client)
  }
  expect "nodes" {}
  submit {
    job = builtin.whoami-v2
  }
  expect "deployment" {
    job         = "whoami"
    measured_as = "deploy_again_ms"
  }
}
