#!/usr/bin/env bash
# Installs real Nomad from conda-forge, once, and prints its path. Needs `micromamba`.
#
#   ci/nomad.sh [VERSION]            into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse)
#   ci/nomad.sh --remove [VERSION]   removes it; without VERSION, removes all of them
#
# VERSION: 1.6.3, 1.7.7, 1.9.7 or 1.11.3 (the default). From 1.7 on, Nomad has the Business Source License. Use the
# program for tests, and never put it into this repository or into a release.
#
# Exit code: 0 if it is installed, 2 for wrong arguments, otherwise 10.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/conda.sh

versions=(1.6.3 1.7.7 1.9.7 1.11.3)

usage() {
  echo "error: $1" >&2
  echo "  usage: ci/nomad.sh [--remove] [VERSION], where VERSION is one of: ${versions[*]}" >&2
  exit 2
}

remove=
if [ "${1:-}" = --remove ]; then
  remove=yes
  shift
fi
[ $# -le 1 ] || usage "too many arguments"
if [ $# = 1 ]; then
  [[ $1 != *' '* && " ${versions[*]} " == *" $1 "* ]] || usage "unknown version \`$1\`"
  versions=("$1")
fi

if [ -n "$remove" ]; then
  for version in "${versions[@]}"; do
    rm -rf "$(conda_folder "nomad-$version")"
  done
  exit 0
fi

version=${versions[-1]}
place=$(conda_install "nomad-$version" "download Nomad yourself, and use its path instead of this script's" \
  "nomad=$version")
echo "$place/bin/nomad"
