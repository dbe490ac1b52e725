#!/usr/bin/env bash
# Sourced by CI scripts. Finds or installs nextest, and builds and runs the tests with it.

# For REHEARSE_REQUIRE: all needs of tests except netem, which a kernel either has or lacks.
# shellcheck disable=SC2034 # used by the scripts that source this one
all_that_can_be_installed=all,-netem

# The filter for the tests that need real Nomad. Give a new one a name with `nomad_itself`.
# shellcheck disable=SC2034
with_real_nomad='(binary(docker) or binary(scenarios))
  and test(/nomad_itself|::binary$|^(cli|regions)::|^documents::nomad_101_is_right$/)'

has_nextest() {
  cargo nextest --version >/dev/null 2>&1
}

install_nextest_if_missing() {
  has_nextest || cargo install --locked cargo-nextest
}

# Builds the tests, unless the calling script has done so, and lists their programs in the file `$BUILT_TESTS`.
build_tests() {
  [ -z "${BUILT_TESTS:-}" ] || return 0
  local folder=${CARGO_TARGET_DIR:-target}/nextest
  mkdir -p "$folder"
  export BUILT_TESTS=$folder/binaries.json
  cargo nextest list --workspace --locked --list-type binaries-only --message-format json >"$BUILT_TESTS"
}

# Runs the tests of `build_tests`. A plain `cargo nextest run` would first wait for other builds in the same folder.
run_built_tests() {
  cargo nextest run --binaries-metadata "$BUILT_TESTS" "$@"
}
