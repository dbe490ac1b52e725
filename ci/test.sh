#!/usr/bin/env bash
# Runs the tests with nextest, or with `cargo test` if nextest is not installed. Tests that cannot run on this machine
# are skipped, or fail if REHEARSE_REQUIRE lists what they need (see CONTRIBUTING.md).
#
#   ci/test.sh              runs all tests, except the nightly ones
#   ci/test.sh nomad        runs those that need real Nomad, from REHEARSE_NOMAD_BINARY, and fails without it
#   ci/test.sh PART/PARTS   runs one part of the others, e.g. 1/2. A part has the same tests on every machine
#
# With an argument, this needs nextest, and installs it if necessary.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/nextest.sh
export CHECKPOINT_DISABLE=1 # Nomad and Terraform would ask HashiCorp for newer versions
which=${1:-all}
if [ $# -gt 1 ] || ! [[ $which =~ ^(all|nomad|[0-9]+/[0-9]+)$ ]]; then
  echo "usage: ci/test.sh [nomad | PART/PARTS]" >&2
  exit 2
fi

if ! has_nextest && [ "$which" = all ]; then
  exec cargo test --workspace --locked
fi

install_nextest_if_missing
build_tests
[ "$which" != nomad ] || export REHEARSE_REQUIRE=${REHEARSE_REQUIRE:-},nomad
if [ "$which" = all ]; then
  # Prints why tests will be skipped. nextest does not show that.
  cargo test --quiet --workspace --locked --tests -- --list >/dev/null
fi

# These come first, so that no build runs beside them.
if [ "$which" = all ] || [ "$which" = nomad ]; then
  run_built_tests --profile nomad -E "$with_real_nomad"
fi
[ "$which" != nomad ] || exit 0
part=${which/all/1/1}

# If a test needs Nomad and the filter misses it, it must not get Nomad here. Then the gate fails, and names the test.
unset REHEARSE_NOMAD_BINARY

run_built_tests --profile ci --partition "hash:$part" -E "not ($with_real_nomad)"
if [ "${part%%/*}" = 1 ]; then
  cargo test --workspace --locked --doc # nextest does not run the examples in the documentation
fi
