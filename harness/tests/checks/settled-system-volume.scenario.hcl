# passed
# nightly

scenario "settled-system-volume" {
  description = "a system job runs only where its host volume is"

  needs {
    servers = 1
    clients = 1
  }

  add_client {
    set = { "client.host_volume.logs.path" = "/usr/share" }
  }
  expect "nodes" {
    ready  = 2
    within = "60s"
  }
  submit {
    job = "shipper.nomad.hcl"
  }
  expect "placement" {
    job    = "shipper"
    on     = "client-2"
    only   = true
    within = "60s"
  }
  expect "settled" {
    within = "60s"
  }
}
