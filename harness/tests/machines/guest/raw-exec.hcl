# Instead of `exec`, which needs namespaces and control groups.
plugin "raw_exec" {
  config {
    enabled = true
  }
}
