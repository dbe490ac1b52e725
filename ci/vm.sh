#!/usr/bin/env bash
# Tests `rehearse` in a virtual machine that is like a user's laptop: Debian 13 with its own kernel, systemd and its
# network settings, cgroup v2, AppArmor, netem, and an ordinary user in the group docker. It has no network device.
#
#   ci/vm.sh PROGRAM REPORTS   PROGRAM: an optimised `rehearse` for amd64; REPORTS: the folder for the reports
#
# It runs `doctor`, most faults on one small cluster, `lossy-line` and `slow-line`. QEMU emulates the processor, which is
# about 20 times slower, so the agents are simulated. Needs root on Debian or Ubuntu, and installs what is missing.
set -euo pipefail
if [ $# != 2 ]; then
  echo "error: wrong arguments; usage: ci/vm.sh PROGRAM REPORTS" >&2
  exit 2
fi
mkdir -p "$2"
program=$(realpath "$1") reports=$(realpath "$2")
cd "$(dirname "$0")/.."
. ci/lib/debian.sh
. ci/vm/machine.sh

install_tools
build_machine
trap stop_machine EXIT
start_machine
cp "$program" "$machine/share/rehearse"
cp ci/vm/faults.scenario.hcl "$machine/share"
# `leader_watch` wants 150 answers each second. That would take all of the emulated processors.
for name in lossy-line slow-line; do
  sed '/start "leader_watch"/d; /measure "leaderless_ms"/,/}/d' "scenarios/$name.scenario.hcl" \
    >"$machine/share/$name.scenario.hcl"
done
in_machine 'cp /share/rehearse /share/*.hcl . && sudo modprobe sch_netem'
if [ "$(in_machine 'cat /proc/sys/net/ipv4/conf/default/rp_filter')" != 2 ]; then
  echo "error: the machine does not have systemd's network settings" >&2
  exit 1
fi

# Runs scenarios with `rehearse run`, and fails unless so many have passed. $1: the folder of the report; $2: the number.
must_pass() {
  local name=$1 count=$2 code=0
  shift 2
  in_machine "./rehearse run $* --engine simulator --pull never --timeout 15m --report $name" || code=$?
  in_machine "tar -c $name" | tar -x -C "$reports"
  [ "$code" = 0 ] && [ "$(jq 'map(select(.verdict == "passed")) | length' "$reports/$name/results.json")" = "$count" ]
}

failed=()
in_machine './rehearse doctor --format json' >"$reports/doctor.json" || true
jq -e '[.findings[] | select(.subject | IN("faults", "tasks", "netem")) | .level] == ["ok", "ok", "ok"]' \
  "$reports/doctor.json" >/dev/null || failed+=(doctor)
must_pass faults 1 faults.scenario.hcl --target docker --data-size 64MiB || failed+=(faults)
must_pass lines 2 {lossy,slow}-line.scenario.hcl --target docker --clients 1 --var requests=1 --var writes=1 ||
  failed+=(lines)
if [ ${#failed[@]} != 0 ]; then
  echo "error: these failed in the virtual machine: ${failed[*]} (reports: $reports)" >&2
  exit 1
fi
echo "everything passed in the virtual machine"
