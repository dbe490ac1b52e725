# The cells that our CI runs: `rehearse matrix --file ci/matrix.hcl`. docs/in-ci.md explains the keys.

# The runner for each architecture. GitHub has none for s390x, so that is emulated.
runners = {
  amd64 = "ubuntu-24.04"
  arm64 = "ubuntu-24.04-arm"
}

cells "simulated" {
  when   = ["change", "nightly"]
  engine = "simulator"
  archs  = ["amd64", "arm64"]
}

# Emulation is about ten times slower, so this runs only the two scenarios that matter for every deployment.
cells "simulated-emulated" {
  when      = ["change"]
  engine    = "simulator"
  archs     = ["s390x"]
  emulated  = ["s390x"]
  scenarios = ["leader-failover", "job-rollout"]
}

# What users get by default: the default releases of Nomad, Consul and Vault.
# The jobs of the last two scenarios read Consul and Vault through templates.
cells "default" {
  when      = ["change"]
  engine    = "release"
  versions  = ["2.1.1"]
  archs     = ["amd64"]
  scenarios = ["leader-failover", "job-rollout", "consul-agent-restarts", "vault-away"]
  options   = ["--consul", "--vault"]
}

# All scenarios, on the version that `ci/nomad.sh` installs.
cells "release" {
  when     = ["change"]
  engine   = "release"
  versions = ["1.11.3"]
  archs    = ["amd64"]
}

# The last patch release of each minor version that is in use. They include those of `ci/nightly.sh`.
cells "releases" {
  when     = ["nightly"]
  engine   = "release"
  versions = ["1.7.7", "1.8.4", "1.9.7", "1.10.5", "1.11.3", "2.0.7", "2.1.1"]
  archs    = ["amd64", "arm64"]
}

# More kinds of faults than for a change, but few enough for the time limit of a job.
cells "faults-emulated" {
  when      = ["nightly"]
  engine    = "simulator"
  archs     = ["s390x"]
  emulated  = ["s390x"]
  scenarios = ["leader-failover", "job-rollout", "leader-isolated", "rolling-restart", "client-loss", "node-drain"]
}
