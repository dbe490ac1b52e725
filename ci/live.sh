#!/usr/bin/env bash
# Tests `rehearse` on a live cluster on AWS (docs/aws-live.md). This needs an AWS account. It stops, kills and isolates
# machines, but only of the cluster that the file describes.
#
#   terraform -chdir=terraform output -json > cluster.json
#   ci/live.sh cluster.json
#
# Stops at the first step that fails, and exits with its exit code. Always heals the cluster at the end.
set -euo pipefail

if [ $# != 1 ] || [ ! -r "$1" ]; then
  echo "usage: ci/live.sh FILE    (terraform output -json > FILE)" >&2
  exit 2
fi
live=(--target aws --attach "$1")
rehearse=${REHEARSE:-rehearse}

heal() { "$rehearse" heal "${live[@]}" --yes; }
trap heal EXIT

step() {
  echo "== $*" >&2
  "$@"
}

# Without `--yes`, this only shows the account, the machines and the possible actions, and changes nothing.
step "$rehearse" run leader-failover "${live[@]}"
# Run each action by itself, and undo it.
step "$rehearse" lever stop server-3 "${live[@]}" --yes
step "$rehearse" lever start server-3 "${live[@]}" --yes
step "$rehearse" lever reboot client-1 "${live[@]}" --yes
step "$rehearse" lever pause client-2 "${live[@]}" --yes
step "$rehearse" lever resume client-2 "${live[@]}" --yes
step "$rehearse" lever isolate server-3 "${live[@]}" --yes
step "$rehearse" lever rejoin server-3 "${live[@]}" --yes
step "$rehearse" lever kill server-3 "${live[@]}" --yes
# Heal a fault of a process that has ended. Only the journal contains it.
step "$rehearse" heal "${live[@]}" --yes
# Run the scenarios on AWS and on Docker, and compare the results. Exit code 40 means that there are differences.
step "$rehearse" run leader-failover job-rollout "${live[@]}" --yes --report target/live
step "$rehearse" run leader-failover job-rollout --report target/local
step "$rehearse" compare target/local target/live || [ $? = 40 ]
