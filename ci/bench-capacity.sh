#!/usr/bin/env bash
# Measures `rehearse run capacity` on the snapshot of a made-up cluster with three zones, and ten allocations on each
# node. Fails if it gets no answer. Needs Docker, and micromamba.
#
#   [NODES=200] [FULL=75] ci/bench-capacity.sh [PROGRAM]    without a `rehearse`, it builds an optimised one
#   PLAIN=1 NODES=20 ci/bench-capacity.sh                   also loses each node alone, and fails if a verdict differs
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")
. "$root/ci/lib/conda.sh"
export CHECKPOINT_DISABLE=1

if [ $# -gt 0 ]; then
  program=$(realpath "$1")
else
  (cd "$root" && cargo build --release --locked -q)
  program=$root/target/release/rehearse
fi
nomad=${REHEARSE_NOMAD_BINARY:-$("$root/ci/nomad.sh")}
python=$(conda_install msgpack-1 "run this elsewhere" msgpack-python=1)/bin/python3
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# $1: the folder of the report; others: options.
capacity() {
  "$program" run capacity --snapshot made-up.snap --engine binary --nomad-binary "$nomad" --pull never --report "$@" ||
    [ $? = 30 ]
}

# Prints the nodes that fail in the reports of these folders.
failed_nodes() {
  "$python" - "$@" <<'PYTHON'
import json, sys
for folder in sys.argv[1:]:
    for case in json.load(open(f"{folder}/results.json"))[0]["capacity"]["cases"]:
        event = case["event"]
        if case["effects"] and "zone" not in event:
            print(event.get("node") or event["nodes"][0])
PYTHON
}

"$python" "$root/ci/lib/made_up_cluster.py" "$nomad" "${NODES:-200}" "${FULL:-75}" made-up.snap
SECONDS=0
capacity all
echo "${NODES:-200} nodes, ${FULL:-75} % full: $SECONDS s"

if [ -n "${PLAIN:-}" ]; then
  for node in $(seq -f node-%04g 0 $((${NODES:-200} - 1))); do
    capacity "$node" --var "lose=$node" >/dev/null 2>&1
  done
  diff <(failed_nodes all) <(failed_nodes node-*)
  echo "each node alone has the same verdict"
fi
