#!/usr/bin/env bash
# Unpacks the Consul of Debian 11 (1.8.7) into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse), once, and prints its path.
# That of conda-forge is too old for Nomad. Needs Debian, but not root.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/debian.sh
debian_suite=bullseye

place=$(rehearse_cache)/consul-1.8.7
if [ ! -d "$place" ]; then
  work=$place.$$ arch=$(dpkg --print-architecture)
  trap 'rm -rf "$work"' EXIT
  debian_apt_update "$work" "$arch"
  (cd "$work" && debian_apt "$work" "$arch" download consul >&2)
  dpkg-deb -x "$work"/consul_*.deb "$work/files"
  mv -T "$work/files" "$place" || [ -d "$place" ]
fi
echo "$place/usr/bin/consul"
