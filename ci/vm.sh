#!/usr/bin/env bash
# Tests `rehearse` in virtual machines that are like a user's laptop: Debian with its own kernel, systemd and its network
# settings, cgroup v2, AppArmor, netem, and an ordinary user in the group docker. They have no network device.
#
#   ci/vm.sh PROGRAM REPORTS [PART]   PROGRAM: an optimised `rehearse` for amd64; REPORTS: the folder for the reports
#
# Parts, by default both:
#   simulated  on Debian 13: `doctor`, most faults on one small cluster, `lossy-line` and `slow-line`
#   nomad      on Debian testing: one server and one client of real Nomad run a container, and the client is killed
#
# QEMU emulates the processor, which is about 20 times slower. Needs root on Debian or Ubuntu, and `micromamba`.
set -euo pipefail
if [[ ! $#:${3:-} =~ ^(2:|3:simulated|3:nomad)$ ]]; then
  echo "error: wrong arguments; usage: ci/vm.sh PROGRAM REPORTS [simulated | nomad]" >&2
  exit 2
fi
if [ $# = 2 ]; then
  "$0" "$@" simulated
  exec "$0" "$@" nomad
fi
mkdir -p "$2"
program=$(realpath "$1") reports=$(realpath "$2")
cd "$(dirname "$0")/.."
. ci/lib/debian.sh
[ "$3" != nomad ] || debian_suite=testing
. ci/vm/machine.sh

install_tools
build_machine
trap stop_machine EXIT
start_machine
cp "$program" "$machine/share/rehearse"
cp ci/vm/*.hcl "$machine/share"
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
  in_machine "./rehearse run $* --target docker --pull never --timeout 15m --report $name" || code=$?
  in_machine "tar -c $name" | tar -x -C "$reports"
  [ "$code" = 0 ] && [ "$(jq 'map(select(.verdict == "passed")) | length' "$reports/$name/results.json")" = "$count" ]
}

failed=()
if [ "$3" = nomad ]; then
  cp "$(ci/nomad.sh)" "$machine/share/nomad"
  in_machine 'cp /share/nomad . && docker --version'
  in_machine 'tar -ch /bin/sleep $(ldd /bin/sleep | grep -o "/[^ ]*") | docker import - localhost/sleep:1'
  must_pass container 1 container.scenario.hcl --engine binary --nomad-binary ./nomad || failed+=(container)
else
  in_machine './rehearse doctor --format json' >"$reports/doctor.json" || true
  jq -e '[.findings[] | select(.subject | IN("faults", "tasks", "netem")) | .level] == ["ok", "ok", "ok"]' \
    "$reports/doctor.json" >/dev/null || failed+=(doctor)
  must_pass faults 1 faults.scenario.hcl --engine simulator --data-size 64MiB || failed+=(faults)
  must_pass lines 2 {lossy,slow}-line.scenario.hcl --engine simulator --clients 1 --var requests=1 --var writes=1 ||
    failed+=(lines)
fi
if [ ${#failed[@]} != 0 ]; then
  echo "error: these failed in the virtual machine: ${failed[*]} (reports: $reports)" >&2
  exit 1
fi
echo "everything passed in the virtual machine"
