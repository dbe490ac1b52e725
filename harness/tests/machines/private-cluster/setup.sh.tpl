#!/bin/bash
set -euo pipefail

curl -fsSL https://apt.releases.hashicorp.com/gpg | gpg --dearmor -o /usr/share/keyrings/hashicorp.gpg
echo "deb [signed-by=/usr/share/keyrings/hashicorp.gpg] https://apt.releases.hashicorp.com $(lsb_release -cs) main" \
  > /etc/apt/sources.list.d/hashicorp.list
apt-get update
apt-get install -y nomad=1.11.3-1

cat > /etc/nomad.d/nomad.hcl << 'HCL'
region     = "europe"
datacenter = "dublin"
data_dir   = "/opt/nomad/data"

%{ if control ~}
server {
  enabled          = true
  bootstrap_expect = 3

  server_join {
    retry_join     = ${jsonencode(peers)}
    retry_interval = "2s"
  }
}
%{ else ~}
client {
  enabled = true
  servers = ${jsonencode(peers)}
}
%{ endif ~}
HCL

systemctl enable --now nomad
