#!/usr/bin/env bash
# Gives the virtual machine a network with a neighbour, and starts Nomad as server and client.
set -euo pipefail
# shellcheck source=ci/vm/live/expect.sh
. /share/expect.sh

systemctl stop docker.socket docker containerd
ip netns add neighbour
ip link add eth0 type veth peer name eth0 netns neighbour
ip address add 10.9.0.10/24 dev eth0
ip link set eth0 up
for last in 1 2 3; do ip -n neighbour address add "10.9.0.$last/24" dev eth0; done
ip -n neighbour link set eth0 up
ip route add default via 10.9.0.1

# `exec` links each file of /usr into each task's chroot, which takes minutes here. Take away what no task needs.
for folder in /usr/lib/modules /usr/lib/*/{perl-base,gconv} /usr/share; do
  mv "$folder" /opt
  ln -s "/opt/${folder##*/}" "$folder"
done

install /share/nomad /usr/bin
install -m 644 /share/nomad.service /etc/systemd/system
mkdir /etc/nomad.d
cat >/etc/nomad.d/nomad.hcl <<'HCL'
data_dir             = "/opt/nomad/data"
disable_update_check = true

server {
  enabled          = true
  bootstrap_expect = 1
  heartbeat_grace  = "5m" # The emulated processor is slow.
}

client {
  enabled = true
  options = {
    "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce"
  }
}
HCL
systemctl enable --now nomad
eventually "the agent is ready" agent_is_ready
