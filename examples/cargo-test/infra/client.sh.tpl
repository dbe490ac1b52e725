#!/bin/bash
set -e
curl -fsSL https://packages.example/gpg -o /usr/share/keyrings/hashicorp.asc
echo "deb [signed-by=/usr/share/keyrings/hashicorp.asc] https://packages.example noble main" > /etc/apt/sources.list.d/hashicorp.list
apt-get update
apt-get install -y nomad=1.11.3-1
cat > /etc/nomad.d/nomad.hcl <<'END'
data_dir = "/opt/nomad/data"
client {
  enabled = true
  servers = ["${server}"]
}
END
systemctl enable --now nomad
