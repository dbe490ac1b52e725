scenario "follower-dies" {
  description = "the cluster keeps a leader when a follower dies"

  inject "kill" {
    on = follower
  }
  expect "leader" {
    within = "30s"
  }
}
