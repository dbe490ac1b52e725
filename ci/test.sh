#!/usr/bin/env bash
# Runs the tests that a plain `cargo test` leaves out. They run with nextest, which is installed if necessary.
#
#   ci/test.sh                     runs all tests that can run here, except the long ones of ci/nightly.sh
#   ci/test.sh JOB [ARGUMENT...]   installs what a job of ci/test-jobs.txt needs, which takes root, and runs its tests
#                                  with these arguments of nextest. A test that cannot run fails, unless REHEARSE_REQUIRE
#                                  has `-NEED`
#
# The report of a job is target/nextest/JOB.xml. REHEARSE_TEST_PROFILE chooses cargo's profile.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/tests.sh
export CHECKPOINT_DISABLE=1 # Nomad and Terraform would ask HashiCorp for newer versions

if [ $# = 0 ]; then
  export REHEARSE_REQUIRE=long,${REHEARSE_REQUIRE:-}
  build_tests
  # Prints why tests will be skipped. nextest does not show that.
  cargo test --quiet --workspace --locked --tests -- --list >/dev/null
  exec cargo nextest run --binaries-metadata "$BUILT_TESTS" --profile ci
fi

job=$1
shift
needs=$(needs_of "$job" | paste -s -d , -)
if [ -z "$needs" ]; then
  echo "usage: ci/test.sh [JOB [ARGUMENT...]], with a job of ci/test-jobs.txt" >&2
  exit 2
fi
install_needs_of "$job"
export REHEARSE_REQUIRE=$needs
[ "$job" != quick ] || exec cargo test "$@"

if [[ ,$needs, == *,nomad,* ]]; then
  REHEARSE_NOMAD_BINARY=${REHEARSE_NOMAD_BINARY:-$(ci/nomad.sh)}
  export REHEARSE_NOMAD_BINARY
fi
profile=ci
[[ ,$needs, != *,nightly,* ]] || profile=nightly
# These programs know the needs of their tests, and list only those of the job.
programs='package(nomad-harness) and kind(test) - binary(public_api)'
if [ "$job" = simulated ]; then
  programs="($programs) or deps(rehearse-agent)" # the crates in images/ are not default members of the workspace
  export NEXTEST_TEST_THREADS=${NEXTEST_TEST_THREADS:-3} # these tests mostly wait
fi
build_tests
reports=${CARGO_TARGET_DIR:-target}/nextest
rm -f "$reports/$profile/junit.xml" "$reports/$job.xml"
trap '[ ! -e "$reports/$profile/junit.xml" ] || mv "$reports/$profile/junit.xml" "$reports/$job.xml"' EXIT
REHEARSE_TEST_JOB=$job cargo nextest run --binaries-metadata "$BUILT_TESTS" --profile "$profile" -E "$programs" "$@"
