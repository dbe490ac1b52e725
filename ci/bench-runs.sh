#!/usr/bin/env bash
# Measures how long runs take on real Nomad with default options. Fails unless each command passes and leaves nothing.
# Needs `micromamba` for the shop, and an otherwise idle machine.
#
#   ci/bench-runs.sh [--case CASE]... [--rounds N] PROGRAM...
#
# Each of the rounds (5 by default) measures every PROGRAM in turn. It prints the medians, also as a share of the first
# PROGRAM's. Without `--case`, it runs them all:
#
#   two     the README's scenarios
#   eight   eight scenarios in one command
#   shop    `job test` of jobs/shop
set -euo pipefail

all_cases=(two eight shop)
cases=()
programs=()
rounds=5

usage() {
  echo "error: $1" >&2
  echo "  usage: ci/bench-runs.sh [--case CASE]... [--rounds N] PROGRAM..., where CASE is one of: ${all_cases[*]}" >&2
  exit 2
}

while [ $# -gt 0 ]; do
  case $1 in
    --case)
      [[ ${2:-} != *' '* && " ${all_cases[*]} " == *" ${2:-} "* ]] || usage "unknown case \`${2:-}\`"
      cases+=("$2")
      shift
      ;;
    --rounds)
      [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || usage "\`--rounds\` needs a number"
      rounds=$2
      shift
      ;;
    -*) usage "unknown option \`$1\`" ;;
    *) programs+=("$(realpath -e "$1")") ;;
  esac
  shift
done
[ ${#programs[@]} -gt 0 ] || usage "no program"
[ ${#cases[@]} -gt 0 ] || cases=("${all_cases[@]}")

cd "$(dirname "$0")/.."
nomad=$(ci/nomad.sh)
scratch=$(mktemp -d)
image=
export XDG_STATE_HOME=$scratch/state CHECKPOINT_DISABLE=1

clean_up() {
  [ -z "$image" ] || docker image rm "$image" >/dev/null
  rm -rf "$scratch"
}
trap clean_up EXIT

docker_objects() {
  docker ps --all --quiet --filter label=rehearse.run
  docker network ls --quiet --filter label=rehearse.run
  docker volume ls --quiet --filter label=rehearse.run
}

# Runs a command, and adds its milliseconds to the file $1.
measure() {
  local before began
  before=$(docker_objects)
  began=${EPOCHREALTIME/[.,]/}
  "${@:2}" --engine binary --nomad-binary "$nomad" --pull never --report "$scratch/reports" >"$scratch/log" 2>&1 ||
    { cat "$scratch/log" >&2; return 1; }
  echo $(((${EPOCHREALTIME/[.,]/} - began) / 1000)) >>"$1"
  [ "$(docker_objects)" = "$before" ] || { echo "error: $2 has left objects in Docker" >&2; return 1; }
}

median() {
  sort -n "$1" | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'
}

# Measures the case $1: the command in the other arguments.
compare() {
  local index
  for _ in $(seq "$rounds"); do
    for index in "${!programs[@]}"; do
      measure "$scratch/$1-$index" "${programs[index]}" "${@:2}"
    done
  done
  for index in "${!programs[@]}"; do
    awk -v name="$1, ${programs[index]}" -v own="$(median "$scratch/$1-$index")" -v first="$(median "$scratch/$1-0")" \
      -v all="$(paste -sd ' ' "$scratch/$1-$index")" \
      'BEGIN { printf "%s: %.1f s, %.2f of the first (in ms: %s)\n", name, own / 1000, own / first, all }'
  done
}

root=$PWD
cd "$scratch" # or else the files in scenarios/ would replace each program's own
for case in "${cases[@]}"; do
  case $case in
    two) compare two run leader-failover job-rollout ;;
    eight)
      compare eight run client-loss rolling-restart scale-up-down job-revert leader-isolated follower-loss node-drain \
        canary-promote
      ;;
    shop)
      image=$("$root/ci/images.sh" shop)
      (cd "$root/jobs/shop" && compare shop job test . --job-var={proxy,store,web}_image="$image")
      ;;
  esac
done
