#!/usr/bin/env bash
# Prepares a directory of releases for a CI cache: removes what interrupted downloads left, and prints a hash of the
# complete ones, or nothing if there is none. The action in this folder uses it.
#
#   ci/releases-key.sh DIRECTORY   it has VERSION/ARCH for Nomad, and NAME/VERSION/ARCH for Consul and Vault
set -euo pipefail
directory=${1:?usage: ci/releases-key.sh DIRECTORY}
[ -d "$directory" ] || exit 0
cd "$directory"

# Another job on this machine may be downloading. It holds the lock then, and a lock file must never be removed.
find . -name .lock -print0 | while IFS= read -r -d '' lock; do
  flock --nonblock --conflict-exit-code 0 "$lock" rm -f "${lock%/*}"/*.{part,tmp}
done

# A download writes its record last, with the program's checksum in it.
records=$(find . -name release.json -exec sha256sum {} + | LC_ALL=C sort)
[ -z "$records" ] || sha256sum <<<"$records" | cut -c1-32
