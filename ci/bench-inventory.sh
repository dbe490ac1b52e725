#!/usr/bin/env bash
# Measures `rehearse inventory` on a mock with mutual TLS on 127.0.0.1, and `rehearse compare` on two such inventories.
# Each node has metadata of its own, so no two are stored together. Fails if a command exceeds its time or memory; the
# limits grow with NODES beyond 1,000. Needs Linux and Python.
#
#   [NODES=1000] ci/bench-inventory.sh [PROGRAM]    without a `rehearse`, it builds an optimised one
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")

if [ $# -gt 0 ]; then
  program=$(realpath "$1")
else
  (cd "$root" && cargo build --release --locked -q)
  program=$root/target/release/rehearse
fi
responses=$root/harness/scenario/src/inventory/responses.json
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# The mock has a port for each agent.
ulimit -n "$(ulimit -Hn)"
"$program" pki create --dir pki >/dev/null
python3 "$root/ci/lib/bench_inventory.py" "$program" "$responses" "${NODES:-1000}"
