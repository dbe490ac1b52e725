#!/usr/bin/env bash
# Makes the image `localhost/rehearse-test/debian` for these tests, with Debian's Redis and BusyBox. It needs root on
# Debian or Ubuntu, but no registry. Your own tests would name your images, or `redis`.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ci/lib/debian.sh

files=$(rehearse_cache)/redis-busybox.tar
if [ ! -e "$files" ]; then
  mkdir -p "$(rehearse_cache)"
  debian_bootstrap "$files.$$.tar" --variant=extract --include=base-files,busybox,redis-server
  mv "$files.$$.tar" "$files"
fi
image=localhost/rehearse-test/debian:13
docker image inspect "$image" >/dev/null 2>&1 || docker import "$files" "$image" >/dev/null
echo "$image"
