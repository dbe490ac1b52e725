#!/usr/bin/env bash
# Measures how long a new user waits for builds and tests in a fresh clone, with all sources already downloaded.
# Nothing else should run at the same time. Commit first, because the clone contains only what is committed.
#
#   ci/build-times.sh             measures all of the following except `released`, in this order
#   ci/build-times.sh first ...   measures only the named ones:
#     first    the README's first command, until it prints its result, and the disk space of its build
#     tests    the README's test command, after `first`
#     rule     the tests after a change to a lint rule, when the tests of its crate were already built
#     install  `cargo install --path harness`, with nothing built before
#     gate     `.ci/run`, with nothing built before
#     released `first` for the commit d1cb1e8. Compare the two to judge a change on a faster or slower machine
set -euo pipefail
cd "$(dirname "$0")/.."

parts=("$@")
[ $# -gt 0 ] || parts=(first tests rule install gate)
for part in "${parts[@]}"; do
  case $part in
    first | tests | rule | install | gate | released) ;;
    *) echo "error: unknown part \`$part\`: use first, tests, rule, install, gate or released" >&2; exit 2 ;;
  esac
done

# With the user's build folder or compiler cache, the times would be too short.
unset CARGO_TARGET_DIR RUSTC_WRAPPER
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cargo fetch --locked -q
git clone -q --local . "$scratch/first"

timed() {
  local name=$1 start end status=0
  shift
  start=$(date +%s)
  "$@" >"$scratch/log" 2>&1 || status=$?
  end=$(date +%s)
  if [ "$status" -ne 0 ]; then
    tail -n 40 "$scratch/log" >&2
    echo "error: \`$name\` failed with exit code $status after $((end - start)) s" >&2
    exit 1
  fi
  printf '%-8s %5d s   %s\n' "$name" $((end - start)) "$*"
}

printf '%s cores, %s\n' "$(nproc)" "$(rustc --version)"
for part in "${parts[@]}"; do
  cd "$scratch/first"
  case $part in
    first)
      timed first cargo run -- run leader-failover job-rollout
      printf '%-8s %5d MB  in target/\n' disk "$(du -sm target | cut -f1)"
      ;;
    tests) timed tests cargo test ;;
    rule)
      cargo test -p rehearse-plan lint >"$scratch/log" 2>&1
      printf '\n// A change.\n' >>harness/plan/src/lint/transport.rs
      timed rule cargo test -p rehearse-plan lint
      ;;
    install) timed install cargo install --locked --path harness --root "$scratch/bin" --target-dir "$scratch/install" ;;
    gate)
      git clone -q --local . "$scratch/gate"
      cd "$scratch/gate"
      timed gate .ci/run
      ;;
    released)
      git clone -q --local . "$scratch/released"
      cd "$scratch/released"
      git checkout -q d1cb1e8
      cargo fetch --locked -q
      timed released cargo run -- run leader-failover job-rollout
      ;;
  esac
done
