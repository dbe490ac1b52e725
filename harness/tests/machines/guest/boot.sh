#!/bin/bash
# Runs at each start of a machine. $1: the user of its image, ubuntu or ec2-user; $2: the address of the VPC's router.
set -euo pipefail
exec 2>&1
user=$1 router=$2

if [ ! -e /machine/nft ]; then
  cp /usr/sbin/nft /machine/nft
  if [ "$user" = ec2-user ]; then
    rm /usr/sbin/nft
    ln -sf bash /usr/bin/sh
  fi
  for name in systemctl systemd-run journalctl; do
    ln -sf /machine/guest/systemctl.py "/usr/bin/$name"
  done
  rm -rf /etc/systemd/system/*.wants
  useradd --create-home --shell /bin/bash "$user"
  echo "$user ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/90-cloud-init-users
fi

ip route replace default via "$router"
/machine/nft -f /machine/instance/firewall.nft
if [ -e /machine/instance/authorized_keys ]; then
  install -D -m 644 /machine/instance/authorized_keys "/home/$user/.ssh/authorized_keys"
  install -m 600 /machine/instance/host_key /etc/ssh/ssh_host_ed25519_key
  mkdir /run/sshd
  /usr/sbin/sshd -h /etc/ssh/ssh_host_ed25519_key -E /var/log/sshd.log
fi
exec python3 -B /machine/guest/systemd.py
