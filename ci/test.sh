#!/usr/bin/env bash
# Runs the tests with nextest, or with `cargo test` if nextest is not installed.
#
#   ci/test.sh              runs all tests
#   ci/test.sh PART/PARTS   runs one part of them, e.g. 1/2. A part has the same tests on every machine. This needs
#                           nextest, and installs it if necessary
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/idle.sh
. ci/nextest.sh
part=${1:-1/1}

# Only the optional feature `testcontainers` needs that crate, which changes the features of many others. So its test
# compiles those again, and all other tests use the same build as users.
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
dev_agent=(env "REHEARSE_AGENT=$target/debug/rehearse" cargo test --locked
  -p rehearse-cluster --no-default-features --features testcontainers --test dev_agent)

if ! has_nextest && [ "$part" = 1/1 ]; then
  cargo test --workspace --locked
  exec "${dev_agent[@]}"
fi

install_nextest_if_missing
build_tests

# The other tests often wait, so build it in the meantime, but only on idle processors. Errors are reported below.
if [ "${part%%/*}" = 1 ]; then
  start_when_idle "${dev_agent[@]}" --no-run >/dev/null 2>&1
  build=$!
  trap 'kill -- "-$build" 2>/dev/null || true' EXIT
fi

run_built_tests --profile ci --partition "hash:$part"
if [ "${part%%/*}" = 1 ]; then
  "${dev_agent[@]}"
  cargo test --workspace --locked --doc # nextest does not run the examples in the documentation
fi
