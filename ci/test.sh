#!/usr/bin/env bash
# Runs the tests that a plain `cargo test` leaves out. They run with nextest, which is installed if necessary.
#
#   ci/test.sh                     runs all tests that can run here, except the long ones of ci/nightly.sh
#   ci/test.sh JOB [ARGUMENT...]   installs what a job of ci/test-jobs.txt needs, which takes root, and runs its tests
#                                  with these arguments of nextest. A test that cannot run fails, unless REHEARSE_REQUIRE
#                                  has `-NEED`. Several jobs, as in `simulated,nomad`, share one pool of tests
#   ci/test.sh changed [COMMIT]    runs the tests of the parts that differ from a commit, by default from HEAD, but
#                                  not their variants
#
# In a stage of .ci/run or a part of ci/nightly.sh, a job leaves out the tests that have passed before `--continue`.
# The report of a job is target/nextest/JOB.xml. REHEARSE_TEST_PROFILE chooses cargo's profile.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/tests.sh
export CHECKPOINT_DISABLE=1 # Nomad and Terraform would ask HashiCorp for newer versions

# Ends the script. Its arguments are those of nextest.
run_what_can_run() {
  export REHEARSE_REQUIRE=long,${REHEARSE_REQUIRE:-}
  build_tests
  # Prints why tests will be skipped. nextest does not show that.
  cargo test --quiet --workspace --locked --tests -- --list >/dev/null
  exec cargo nextest run --binaries-metadata "$BUILT_TESTS" --profile ci "$@"
}

[ $# != 0 ] || REHEARSE_REQUIRE=variant,${REHEARSE_REQUIRE:-} run_what_can_run

if [ "$1" = changed ]; then
  . ci/lib/changed.sh
  filter=$(tests_of_changes "${2:-HEAD}")
  if [ -z "$filter" ]; then
    echo "error: nothing differs from ${2:-HEAD}, so no test ran (hint: ci/test.sh changed origin/main)" >&2
    exit 2
  fi
  run_what_can_run -E "$filter"
fi

job=$1
shift
for name in ${job//,/ }; do
  if [ -z "$(needs_of "$name")" ]; then
    echo "usage: ci/test.sh [changed [COMMIT] | JOB [ARGUMENT...]], with a job of ci/test-jobs.txt" >&2
    exit 2
  fi
done
needs=$(needs_of "$job" | paste -s -d , -)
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
programs='package(nomad-harness) and kind(test)'
# `cargo test` leaves out these crates, which are not default members of the workspace.
[[ ,$job, != *,simulated,* ]] || programs="($programs) or package(rehearse-tools)"
[[ ,$job, != *,variants,* ]] || programs="($programs) or package(rehearse-agent)"
build_tests
# Nothing is built beside real Nomad.
[[ ,$job, != *,variants,* ]] || ci/checks/outside.sh --in-workspace --no-run
reports=${CARGO_TARGET_DIR:-target}/nextest
rm -f "$reports/$profile/junit.xml" "$reports/$job.xml"
trap '[ ! -e "$reports/$profile/junit.xml" ] || mv "$reports/$profile/junit.xml" "$reports/$job.xml"' EXIT
if [ -n "${REHEARSE_TEST_PROGRESS:-}" ]; then
  NEXTEST_STATE_DIR=$(realpath -m "$REHEARSE_TEST_PROGRESS/$job")
  [ ! -d "$NEXTEST_STATE_DIR" ] || set -- --rerun latest "$@"
  export NEXTEST_STATE_DIR
  set -- --user-config-file .config/nextest-record.toml "$@"
fi
REHEARSE_TEST_JOB=$job cargo nextest run --binaries-metadata "$BUILT_TESTS" --profile "$profile" \
  -E "($programs) and (${REHEARSE_TEST_FILTER:-all()})" "$@"
