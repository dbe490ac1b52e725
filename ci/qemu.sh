#!/usr/bin/env bash
# Checks that programs for another architecture run on this machine, also in containers. Installs QEMU if they do not.
#
#   ci/qemu.sh [ARCH]...     ARCH: s390x (the default), arm64, amd64
#   ci/qemu.sh --undo        removes everything that this script has registered or mounted
#
# Changes nothing if the probe, a small test program (images/probe), already succeeds. Otherwise, it needs Debian and
# root. It downloads QEMU from the Debian release whose QEMU is known to work (docs/s390x.md; the ones in Debian 12 and
# its backports do not). It unpacks QEMU into the cache folder, and registers it with the flag F as `rehearse-qemu-*`.
# The kernel prefers the newest registration. So a broken emulator that you have registered is not changed, but it is
# not used until --undo.
#
# Exit code: 0 if every ARCH works, 2 for wrong arguments, otherwise 10.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/debian.sh

binfmt=/proc/sys/fs/binfmt_misc
mounted_mark=/run/rehearse-binfmt-mounted

fail() {
  echo "error: $1" >&2
  shift
  local line
  for line; do echo "  $line" >&2; done
  exit 10
}

# Prints the kernel's ID of the current boot. A mark from an earlier boot is out of date, because the mount is gone.
boot_id() { cat /proc/sys/kernel/random/boot_id; }

native_arch() {
  case $(uname -m) in
    x86_64) echo amd64 ;;
    aarch64) echo arm64 ;;
    s390x) echo s390x ;;
    *) uname -m ;;
  esac
}

qemu_name() {
  case $1 in
    amd64) echo qemu-x86_64 ;;
    arm64) echo qemu-aarch64 ;;
    s390x) echo qemu-s390x ;;
  esac
}

# Prints the first bytes of an ELF program and their mask, in the format of binfmt_misc. The class, byte order, version
# and machine must match. The ABI, and whether the program is position-independent, do not matter.
elf_magic() {
  local little='\x7f\x45\x4c\x46\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00'
  local big='\x7f\x45\x4c\x46\x02\x02\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02'
  local head='\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff'
  case $1 in
    amd64) echo "$little\\x3e\\x00:$head\\xfe\\xff\\xff\\xff" ;;
    arm64) echo "$little\\xb7\\x00:$head\\xfe\\xff\\xff\\xff" ;;
    s390x) echo "$big\\x00\\x16:$head\\xff\\xfe\\xff\\xff" ;;
  esac
}

# Runs the probe of architecture $1 and prints its log. Succeeds only if the probe shows that emulation works. As root,
# runs the probe in an empty root folder, because an emulator that was registered without the flag F is not found
# there, just as in a container.
run_probe() {
  local arch=$1 log code=0 work
  if [ "$(id -u)" = 0 ]; then
    work=$(mktemp -d)
    cp "images/probe/probe-$arch" "$work/probe"
    log=$(timeout -s KILL 20 chroot "$work" /probe 2>&1) || code=$?
    rm -rf "$work"
  else
    log=$(timeout -s KILL 20 "images/probe/probe-$arch" 2>&1) || code=$?
  fi
  printf '%s\n' "$log"
  [ "$code" = 0 ] && [[ "$log" == "arch $arch "* ]] && [[ "$log" == *$'\nprobe ok' ]]
}

mount_binfmt() {
  [ -e "$binfmt/register" ] && return 0
  modprobe binfmt_misc 2>/dev/null || true
  mount -t binfmt_misc binfmt_misc "$binfmt" ||
    fail "cannot mount binfmt_misc on $binfmt" \
      "in a container, this needs --privileged; or run this script on the host"
  boot_id >"$mounted_mark"
}

# Downloads a QEMU that is known to work for architecture $1 into the cache, unless it is there. Prints its path.
fetch_qemu() {
  local arch=$1 name folder work version
  name=$(qemu_name "$arch")
  folder=$(rehearse_cache)/qemu-$debian_suite
  if [ ! -x "$folder/$name" ]; then
    mkdir -p "$folder"
    work=$(mktemp -d "$folder/fetch.XXXXXX")
    echo "downloading qemu-user of Debian $debian_suite" >&2
    if ! debian_apt_update "$work/apt" "$(native_arch)" >&2 ||
      ! (cd "$work" && debian_apt "$work/apt" "$(native_arch)" download qemu-user >&2); then
      rm -rf "$work"
      fail "cannot download qemu-user of Debian $debian_suite" \
        "hint: docker run --privileged --rm tonistiigi/binfmt --install $arch"
    fi
    dpkg-deb --fsys-tarfile "$work"/qemu-user_*.deb |
      tar -x -C "$work" --strip-components=3 "./usr/bin/$name"
    mv "$work/$name" "$folder/$name"
    rm -rf "$work"
  fi
  version=$("$folder/$name" --version | head -n 1)
  echo "QEMU: $version" >&2
  echo "$folder/$name"
}

# Makes sure that programs for architecture $1 run here. Installs QEMU if necessary and possible.
ensure_emulation() {
  local arch=$1 log entry qemu
  if log=$(run_probe "$arch"); then
    echo "$arch: works already, with $(emulator_of "$arch")"
    return 0
  fi
  echo "$arch: does not work yet: $(grep -m 1 '^FAIL' <<<"$log" ||
    echo "the probe does not start (no emulator, one registered without F, or one that crashes)")"
  if [ "$(id -u)" != 0 ] || [ -z "$(debian_mirror)" ]; then
    fail "programs for $arch do not run here, and this script can repair that only as root on Debian" \
      "hint, with Docker: docker run --privileged --rm tonistiigi/binfmt --install $arch" \
      "hint, on Debian: sudo ci/qemu.sh $arch" \
      "hint, on Fedora: sudo dnf install qemu-user-static" \
      "then check again: ci/qemu.sh $arch"
  fi
  mount_binfmt
  entry=rehearse-$(qemu_name "$arch")
  # Remove an entry with this name. It does not work: an older version of this script or the user has created it.
  [ ! -e "$binfmt/$entry" ] || echo -1 >"$binfmt/$entry"
  qemu=$(fetch_qemu "$arch")
  printf '%s' ":$entry:M::$(elf_magic "$arch"):$qemu:F" >"$binfmt/register"
  if ! log=$(run_probe "$arch"); then
    echo -1 >"$binfmt/$entry"
    printf '%s\n' "$log" >&2
    fail "$qemu does not work on kernel $(uname -r) either, so it was not registered" \
      "hint: there may be a newer QEMU: rm -r $(dirname "$qemu") and run this script again"
  fi
  echo "$arch: works now, with $(emulator_of "$arch")"
}

# Prints what runs programs for architecture $1: its emulator, if it is visible from here.
emulator_of() {
  local arch=$1 entry
  if [ "$arch" = "$(native_arch)" ]; then
    echo "this machine's processor"
    return 0
  fi
  for entry in "rehearse-$(qemu_name "$arch")" "$(qemu_name "$arch")"; do
    if [ -r "$binfmt/$entry" ]; then
      echo "$(sed -n 's/^interpreter //p' "$binfmt/$entry") ($entry)"
      return 0
    fi
  done
  echo "an emulator that is not visible from here"
}

undo() {
  [ "$(id -u)" = 0 ] || fail "only root can remove a registration" "hint: sudo ci/qemu.sh --undo"
  local entry count=0
  for entry in "$binfmt"/rehearse-qemu-*; do
    [ -e "$entry" ] || continue
    echo -1 >"$entry"
    echo "removed: $(basename "$entry")"
    count=$((count + 1))
  done
  if [ -e "$mounted_mark" ]; then
    if [ "$(cat "$mounted_mark")" = "$(boot_id)" ]; then
      umount "$binfmt" && echo "unmounted: $binfmt"
    fi
    rm -f "$mounted_mark"
  fi
  [ "$count" != 0 ] || echo "this script had registered nothing"
  echo "QEMU itself stays in the cache: $(rehearse_cache)/qemu-$debian_suite"
}

case ${1:-} in
  --undo) undo ;;
  -*)
    echo "error: unknown option \`$1\`; usage: ci/qemu.sh [ARCH]... or ci/qemu.sh --undo" >&2
    exit 2
    ;;
  *)
    for arch in "${@:-s390x}"; do
      if [ -z "$(qemu_name "$arch")" ]; then
        echo "error: unknown architecture \`$arch\`: use amd64, arm64 or s390x" >&2
        exit 2
      fi
      ensure_emulation "$arch"
    done
    ;;
esac
