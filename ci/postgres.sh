#!/usr/bin/env bash
# Builds the image localhost/rehearse-test/postgres:15 from the packages of Debian 12, once, and prints its name. Needs
# root on Debian.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/debian.sh
debian_suite=bookworm

image=localhost/rehearse-test/postgres:15
if ! docker image inspect "$image" >/dev/null 2>&1; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  debian_bootstrap "$work/root.tar" --include=postgresql-15
  docker import --change 'ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/bin:/usr/bin:/bin' "$work/root.tar" "$image" >/dev/null
fi
echo "$image"
