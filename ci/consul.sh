#!/usr/bin/env bash
# Unpacks the Consul of Debian 11 (1.8.7) into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse), once, and prints its path.
# That of conda-forge is too old for Nomad. Needs Debian, or root on Ubuntu.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/debian.sh
debian_suite=bullseye

place=$(rehearse_cache)/consul-1.8.7
if [ ! -d "$place" ]; then
  work=$place.$$ arch=$(dpkg --print-architecture)
  trap 'rm -rf "$work"' EXIT
  if [ -n "$(debian_mirror)" ]; then
    debian_apt_update "$work" "$arch"
    (cd "$work" && debian_apt "$work" "$arch" download consul >&2)
    dpkg-deb -x "$work"/consul_*.deb "$work/files"
  else
    mkdir -p "$work"
    debian_bootstrap "$work/files" --variant=extract --include=consul
  fi
  mv -T "$work/files" "$place" || [ -d "$place" ]
fi
echo "$place/usr/bin/consul"
