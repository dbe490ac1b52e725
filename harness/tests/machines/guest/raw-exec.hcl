# Instead of `exec`, which needs the controllers of control groups.
plugin "raw_exec" {
  config {
    enabled = true
  }
}
