scenario "leader-freezes" {
  description = "another server takes over when the leader freezes"

  inject "pause" {
    on = leader
  }
  expect "leader" {
    within = "30s"
  }
}
