#!/usr/bin/env bash
# Sourced by ci/vm*.sh. Builds, starts and stops the virtual machine. What it writes is lost when it stops.
# shellcheck disable=SC2154 # `debian_suite` is set in ci/lib/debian.sh

machine=$(rehearse_cache)/vm-$debian_suite

install_tools() {
  local tool
  for tool in qemu-system-x86_64 mmdebstrap mkfs.ext4 ssh socat jq; do
    command -v "$tool" >/dev/null && continue
    apt-get update -q >&2
    apt-get install -y -q --no-install-recommends \
      qemu-system-x86 mmdebstrap debian-archive-keyring e2fsprogs openssh-client socat jq >&2
    return
  done
}

# Builds the disk, unless this version of the script has done so.
build_machine() {
  local root=$machine/root made_of
  made_of=$(cat "${BASH_SOURCE[0]}" - <<<"$debian_suite" | sha256sum)
  [ "$(cat "$machine/made-of" 2>/dev/null)" != "$made_of" ] || return 0
  echo "building the virtual machine in $machine" >&2
  rm -rf --one-file-system "$machine"
  mkdir -p "$machine"
  install_debian "$root"
  configure_debian "$root"
  cp "$root"/boot/vmlinuz-* "$machine/vmlinuz"
  cp "$root"/boot/initrd.img-* "$machine/initrd.img"
  mkfs.ext4 -q -d "$root" "$machine/disk.img" 20G >/dev/null
  rm -rf --one-file-system "$root"
  echo "$made_of" >"$machine/made-of"
}

install_debian() {
  # linux-sysctl-defaults has the kernel settings of a normal installation.
  local packages=(
    linux-image-amd64 linux-sysctl-defaults systemd-sysv udev dbus libpam-systemd apparmor iptables sudo
    openssh-server docker.io docker-cli procps python3 iproute2 nftables curl
  )
  # The initial RAM disk gets only the modules for the disk, which makes it fast to build and to unpack.
  debian_bootstrap "$1" --include="${packages[*]}" \
    --essential-hook='mkdir -p "$1/etc/initramfs-tools/conf.d" "$1/usr/share/initramfs-tools/modules.d"' \
    --essential-hook='echo MODULES=list >"$1/etc/initramfs-tools/conf.d/vm"' \
    --essential-hook='printf "virtio_pci\nvirtio_blk\next4\n" >"$1/usr/share/initramfs-tools/modules.d/vm"'
}

configure_debian() {
  local root=$1 unit
  echo laptop >"$root/etc/hostname"
  echo '127.0.0.1 localhost laptop' >"$root/etc/hosts"
  : >"$root/etc/resolv.conf"
  printf '%s\n' '/dev/vda / ext4 defaults 0 0' \
    'share /share 9p trans=virtio,version=9p2000.L,msize=512000,ro 0 0' >"$root/etc/fstab"
  mkdir "$root/share"
  # AppArmor compiles about 100 profiles at boot, mostly for desktop programs. Keep those that concern containers.
  find "$root/etc/apparmor.d" -maxdepth 1 -type f -regextype egrep ! -regex '.*(runc|userns|docker).*' -delete
  chroot "$root" useradd --create-home --shell /bin/bash --groups docker dev
  echo 'dev ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/dev"

  # ssh goes through a virtual serial port, and gives a real login session.
  ssh-keygen -q -t ed25519 -N '' -C vm -f "$machine/key"
  install -D -m 644 "$machine/key.pub" "$root/home/dev/.ssh/authorized_keys"
  cat >"$root/etc/systemd/system/vm-ssh.service" <<'UNIT'
[Unit]
Requires=dev-virtio\x2dports-ssh.device
After=dev-virtio\x2dports-ssh.device docker.service systemd-user-sessions.service
StartLimitIntervalSec=0
[Service]
RuntimeDirectory=sshd
RuntimeDirectoryPreserve=yes
ExecStart=/bin/sh -c 'exec /usr/sbin/sshd -i -o LoginGraceTime=0 <>/dev/virtio-ports/ssh >&0'
Restart=always
[Install]
WantedBy=multi-user.target
UNIT
  ln -s ../vm-ssh.service "$root/etc/systemd/system/multi-user.target.wants/"
  for unit in ssh.service apt-daily.timer apt-daily-upgrade.timer; do
    ln -s /dev/null "$root/etc/systemd/system/$unit"
  done
}

# Runs a shell command as the user `dev`. The port carries one connection, which all commands share.
in_machine() (
  cd "$machine" || exit
  ssh -F /dev/null -i key -S control -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o LogLevel=ERROR -o ProxyCommand='socat - UNIX-CONNECT:ssh.sock,retry=30' dev@vm "$@" </dev/null
)

start_machine() {
  # Under emulation, systemd's limits of 90 s are too short.
  local kernel=(
    root=/dev/vda rw console=ttyS0 quiet panic=1 mitigations=off init_on_alloc=0
    systemd.default_device_timeout_sec=900 systemd.default_timeout_start_sec=900
    systemd.mask={getty.target,ldconfig.service,systemd-journal-catalog-update.service,e2scrub_reap.service}
  )
  echo "starting the virtual machine" >&2
  install -d "$machine/share"
  rm -f "$machine"/{ssh.sock,control}
  # QEMU ends with this script, even if the script is killed.
  setpriv --pdeathsig KILL env -C "$machine" qemu-system-x86_64 -accel tcg -cpu Westmere -smp 2 -m 4G \
    -nodefaults -display none -nic none -no-reboot -serial file:console.log \
    -kernel vmlinuz -initrd initrd.img -append "${kernel[*]}" \
    -drive file=disk.img,format=raw,if=virtio,snapshot=on -device virtio-rng-pci \
    -virtfs local,path=share,mount_tag=share,security_model=none,readonly=on \
    -device virtio-serial-pci -chardev socket,id=ssh,path=ssh.sock,server=on,wait=off \
    -device virtserialport,chardev=ssh,name=ssh &
  qemu=$!
  in_machine -M -N -f -o ConnectTimeout=900 >"$machine/ssh.log" 2>&1 || {
    tail "$machine"/{ssh,console}.log >&2
    return 10
  }
}

stop_machine() {
  [ -z "${qemu:-}" ] || kill "$qemu"
}
