# Added to the configuration of each client.

client {
  cpu_total_compute = 4000

  options = {
    "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce"
    "driver.allowlist"     = "raw_exec"
  }
}
