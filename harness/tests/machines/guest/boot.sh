#!/bin/bash
# Becomes the systemd of a machine, in its new namespaces.
# $1: its disk; $2: its name; $3: the user of its image, ubuntu or ec2-user; $4: the address of the VPC's router.
set -euo pipefail
umask 022
root=$1 name=$2 user=$3 router=$4

echo "waiting for the network"
cat >/dev/null

cd "$root"
mount -t proc proc proc
echo "$name" >proc/sys/kernel/hostname
# Only the settings of the network are the machine's own.
mount --bind -o ro proc/sys proc/sys
mount --bind /proc/sys/net proc/sys/net
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 none sys/fs/cgroup
mount -t tmpfs -o mode=755 none run
mount -t tmpfs -o mode=755 none dev
for device in dev/{null,zero,random,urandom,tty}; do
  touch "$device"
  mount --bind "/$device" "$device"
done
mkdir dev/{pts,shm}
pivot_root . mnt
hash -r
umount --lazy /mnt

if [ ! -e /machine/nft ]; then
  cp /usr/sbin/nft /machine/nft
  if [ "$user" = ec2-user ]; then
    rm /usr/sbin/nft
    ln -sf bash /usr/bin/sh
  fi
  # The units of the packages would set up the kernel, which is the host's.
  rm -rf /etc/systemd/system/* /usr/lib/systemd/system{,-generators}/* /etc/hostname
  cp /machine/guest/units/* /usr/lib/systemd/system
  printf '[Journal]\nReadKMsg=no\nAudit=\nStorage=volatile\nRuntimeMaxUse=16M\n' >/etc/systemd/journald.conf
  systemd-id128 new >/etc/machine-id
  echo "127.0.0.1 localhost $name" >/etc/hosts
  echo "nameserver 127.0.0.1" >/etc/resolv.conf
  useradd --create-home --shell /bin/bash "$user"
  echo "$user ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/90-cloud-init-users
  if [ -e /machine/instance/authorized_keys ]; then
    install -D -m 644 /machine/instance/authorized_keys "/home/$user/.ssh/authorized_keys"
  fi
fi

ip link set lo up
ip route replace default via "$router"
/machine/nft -f /machine/instance/firewall.nft
echo "starting systemd"
of_the_host=-sys_module,-sys_boot,-sys_time,-sys_rawio,-mknod,-syslog,-audit_control,-audit_read
container=test-machine exec setpriv --bounding-set "$of_the_host" /usr/lib/systemd/systemd --unit=multi-user.target
