#!/usr/bin/env bash
# Tests docs/cargo-test.md as a new user would: a crate outside the workspace, with exactly the two blocks of that page,
# without Nomad, without a network and without `rehearse`. It runs with Docker, and without.
#
#   ci/checks/outside.sh                  builds and tests it in a temporary folder
#   ci/checks/outside.sh FOLDER           in this folder, which is kept
#   ci/checks/outside.sh FOLDER --no-run  only builds it there
#
# Needs root, to hide Docker and the network from the test.
set -euo pipefail
cd "$(dirname "$0")/../.."

scratch=$(realpath -m "${1:-$(mktemp -d)}")
[ $# -gt 0 ] || trap 'rm -rf "$scratch"' EXIT
mkdir -p "$scratch/user/tests" "$scratch/user/src"
ln -sfn "$PWD" "$scratch/rehearse"

block() {
  awk -v start="\`\`\`$1" '$0 == "```" { on = 0 } on { print } $0 == start { on = 1 }' docs/cargo-test.md
}
{
  printf '[package]\nname = "user"\nedition = "2024"\n\n'
  block toml
  # With our profile and our build folder, most dependencies are compiled already.
  awk '/^\[/ { on = /^\[profile\.dev(\]|\.package\.("\*"|sha2|ring))/ } on' Cargo.toml
} >"$scratch/user/Cargo.toml"
block rust >"$scratch/user/tests/cluster.rs"
: >"$scratch/user/src/lib.rs"
cp Cargo.lock "$scratch/user" # these versions are downloaded already

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
cd "$scratch/user"
unset "${!REHEARSE_@}"
built=$(cargo test --offline --quiet --no-run --test cluster --target-dir "$target" --message-format json-render-diagnostics)
cp "$(sed -n 's/.*"executable":"\([^"]*\)".*/\1/p' <<<"$built")" user-test # away from `rehearse`
[ "${2:-}" != --no-run ] || exit 0

run() {
  local label=$1 output
  shift
  # No release server listens at this port.
  output=$(XDG_STATE_HOME=$scratch/state XDG_CACHE_HOME=$scratch/cache REHEARSE_RELEASES=http://127.0.0.1:1 \
    "$@" env PATH= ./user-test 2>&1) || true
  if ! grep -q '^test result: ok. 1 passed' <<<"$output"; then
    printf '%s\nerror: the test of docs/cargo-test.md fails %s\n' "$output" "$label" >&2
    exit 1
  fi
  echo "$label: $(grep '^test result' <<<"$output")"
}

images() {
  docker images --quiet --filter "label=rehearse.origin=simulator $(dpkg --print-architecture) $(find "$PWD" -name rehearse-agent -path '*.rehearse/*')"
}

run "with Docker" env
image=$(images)
if [ -z "$image" ]; then
  echo "error: the test did not use Docker" >&2
  exit 1
fi
docker rmi "$image" >/dev/null
run "without Docker" unshare --mount --net sh -c 'mount -t tmpfs none /run && ip link set lo up && exec "$@"' sh
