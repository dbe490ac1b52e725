#!/usr/bin/env bash
# Checks that `rehearse` leaves nothing behind. Runs CYCLES times `up` and `down`. Then, KILLS times, kills `up` with
# SIGKILL at a random moment and runs `sweep`. Fails if a container, network, volume or folder is left.
#
#   ci/soak-cleanup.sh [CYCLES] [KILLS] [SEED]      by default, 50 cycles, 20 kills and a random seed
#
# With REHEARSE_TARGET=process, the clusters are processes. Then every second kill is during `run` instead of `up`,
# `sweep` is not needed, and no process, network interface, control group or folder may be left. To test a program that
# is already built, set PROGRAM to its path.
set -euo pipefail
cd "$(dirname "$0")/.."
cycles=${1:-50} kills=${2:-20} seed=${3:-$RANDOM}
RANDOM=$seed
echo "seed $seed"

if [ -z "${PROGRAM:-}" ]; then
  cargo build --release --locked -q
  PROGRAM=$PWD/target/release/rehearse
fi
rehearse=$PROGRAM
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export XDG_STATE_HOME=$scratch/state
target=${REHEARSE_TARGET:-docker}

# Prints the network interfaces and control groups of `rehearse`.
in_kernel() {
  find /sys/class/net /sys/fs/cgroup -name 'rehearse-*' 2>/dev/null | sort
}
before=$(in_kernel)

# Prints everything that is left of the clusters.
left() {
  if [ "$target" = process ]; then
    pgrep -af "$XDG_STATE_HOME" || true
    comm -13 <(echo "$before") <(in_kernel)
    find "$XDG_STATE_HOME/rehearse" -mindepth 1 -maxdepth 1 ! -name .locks 2>/dev/null || true
    return
  fi
  docker ps -aq --filter label=rehearse.cluster=soak
  docker network ls -q --filter label=rehearse.cluster=soak
  docker volume ls -q --filter label=rehearse.cluster=soak
  find "$XDG_STATE_HOME" -mindepth 2 -maxdepth 2 -name soak 2>/dev/null
}

# Succeeds if nothing is left. Waits up to 10 s for processes that are still ending.
nothing_left() {
  for _ in $(seq 100); do
    [ -n "$(left)" ] || return 0
    sleep 0.1
  done
  return 1
}

for i in $(seq 1 "$cycles"); do
  timeout 120 "$rehearse" up soak --engine simulator >"$scratch/log" 2>&1 || { cat "$scratch/log"; echo "failed: cycle $i of $cycles: up"; exit 1; }
  timeout 60 "$rehearse" down soak >"$scratch/log" 2>&1 || { cat "$scratch/log"; echo "failed: cycle $i of $cycles: down"; exit 1; }
  nothing_left || { echo "failed: cycle $i of $cycles left:"; left; exit 1; }
done
echo "$cycles cycles: nothing left"

for i in $(seq 1 "$kills"); do
  command=(up soak)
  if [ "$target" = process ] && [ $((i % 2)) = 0 ]; then
    command=(run leader-isolated --report "$scratch/reports")
  fi
  "$rehearse" "${command[@]}" --engine simulator >/dev/null 2>&1 &
  pid=$!
  sleep "$(awk -v r="$RANDOM" 'BEGIN { printf "%.3f", 0.02 + r / 32768 * 2.5 }')"
  kill -KILL "$pid" 2>/dev/null || true
  wait "$pid" 2>/dev/null || true
  [ "$target" = process ] || timeout 60 "$rehearse" sweep >"$scratch/log" 2>&1 || { cat "$scratch/log"; echo "failed: sweep after kill $i"; exit 1; }
  timeout 60 "$rehearse" down soak >/dev/null 2>&1 || true # `up` may have finished before the kill
  nothing_left || { echo "failed: kill $i of $kills left:"; left; exit 1; }
done
echo "$kills kills: nothing left"
