# Describe here what breaks, and what must be true during and after it.

scenario "NAME" {
  description = "a follower crashes: the service keeps responding, the follower comes back"

  needs {
    servers = 3
    clients = 3
  }

${start}
  inject "kill" {
    on = follower
  }
  expect "leader" {
    throughout = "5s"
  }
  heal "kill" {}
  expect "voters" {
    measured_as = "voter_again_ms"
  }
${end}