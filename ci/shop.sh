#!/usr/bin/env bash
# Builds one image with Traefik, Redis and Python for the jobs in jobs/shop, and prints its name. It is made from
# conda-forge's packages, so it needs `micromamba` and Docker, but no registry.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/conda.sh

image=localhost/rehearse-test/shop
place=$(conda_install shop "pull the images that the jobs name" traefik=3 redis-server python=3.12)
# The packages bring all libraries but the C library.
mapfile -t libraries < <(ldd "$place"/bin/{traefik,redis-server,python3} 2>/dev/null |
  grep -oE '\s/(usr/)?lib[^ ]*' | sed -E 's|^\s/||' | sort -u)
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir "$root/opt"
cp -a "$place"/{bin,lib} "$root/opt"
tar -ch -C / "${libraries[@]}" | tar -x -C "$root"
tar -c -C "$root" . | docker import --change 'ENV PATH=/opt/bin' - "$image" >/dev/null
echo "$image"
