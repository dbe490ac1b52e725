#!/usr/bin/env bash
# Tests what harness/tests/machines lacks: `iptables`, and a real Nomad agent with `exec` and without `raw_exec`,
# in the virtual machine of ci/vm.sh. Needs root on Debian or Ubuntu, and `micromamba`.
#
#   ci/vm-live.sh PROGRAM REPORTS   PROGRAM: `rehearse` for amd64; REPORTS: the folder for the report and Nomad's log
#
# It runs a built-in job through `--target nomad`, and then the scripts that `--target aws` sends to machines.
set -euo pipefail
if [ $# != 2 ]; then
  echo "error: wrong arguments; usage: ci/vm-live.sh PROGRAM REPORTS" >&2
  exit 2
fi
mkdir -p "$2"
program=$(realpath "$1") reports=$(realpath "$2")
cd "$(dirname "$0")/.."
. ci/lib/debian.sh
. ci/vm/machine.sh

nomad=$(ci/nomad.sh)
install_tools
build_machine
trap stop_machine EXIT
start_machine
cp "$program" "$machine/share/rehearse"
cp -r "$nomad" ci/vm/live/* harness/tests/machines/guest/nomad.service harness/live/src/cluster/scripts "$machine/share"
in_machine 'cp /share/rehearse . && sudo -n bash /share/install.sh'

sample_job_passes() {
  local code=0
  local run='NOMAD_ADDR=http://127.0.0.1:4646 ./rehearse run /share/sample-job.scenario.hcl --target nomad'
  local mark='nomad namespace apply -description "$(nomad server members -t "{{range .}}{{.Tags.id}}{{end}}")" rehearse-faults-global'
  in_machine "export CHECKPOINT_DISABLE=1 && $mark && $run" || return
  in_machine "$run --yes --report sample-job" || code=$?
  in_machine 'tar -c sample-job' | tar -x -C "$reports"
  [ "$code" = 0 ] && jq -e 'map(.verdict) == ["passed"]' "$reports/sample-job/results.json" >/dev/null
}

failed=()
sample_job_passes || failed+=(sample-job)
in_machine 'sudo -n bash /share/service-faults.sh' || failed+=(service-faults)
in_machine 'sudo -n bash /share/network-faults.sh' || failed+=(network-faults)
in_machine 'sudo -n journalctl -u nomad --no-pager -o cat' >"$reports/nomad.log"
if [ ${#failed[@]} != 0 ]; then
  echo "error: these failed in the virtual machine: ${failed[*]} (reports: $reports)" >&2
  exit 1
fi
echo "everything passed in the virtual machine"
