# All agents are stopped and started again, e.g. before a planned power cut. The state is on disk, so the job is
# still there and must run again.
#
# The clients start only after the servers have a leader. While a server reads its log, it returns old state. A
# client before Nomad 1.6.2 trusts that state, stops its tasks and starts them again. Meanwhile the servers place one
# more instance, which stays (seen on 1.1.2).

scenario "cluster-stop-start" {
  description = "every agent is stopped and started again: a leader is elected, the job is still there, and the service runs again"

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

  inject "stop" {
    on = all(client)
  }
  inject "stop" {
    on = all(server)
  }
  hold {
    lasting = "2s"
  }
  heal "stop" {
    of = server
  }

  # The servers find each other again and elect a leader.
  expect "leader" {
    measured_as = "leader_again_ms"
  }
  expect "voters" {}
  heal "stop" {
    of = client
  }
  call {
    path   = "/v1/job/whoami"
    check  = { "Stop" = false, "ID" = "whoami" }
    within = "15s"
  }

  # If its first attempt fails, a client tries to reach the servers again after 15 to 30 s.
  expect "nodes" {
    measured_as = "nodes_again_ms"
  }

  # The tasks have ended with their client. The client starts them again, or the servers place them elsewhere.
  expect "service" {
    job         = "whoami"
    port        = "http"
    instances   = 3
    version     = "1"
    measured_as = "service_again_ms"
  }
}
