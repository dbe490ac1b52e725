#!/usr/bin/env bash
# Checks the formatting, and runs the lints for Rust and for the shell scripts. Warnings are errors.
#
# A check whose tool is missing is left out with a warning, or fails if REHEARSE_REQUIRE contains `all`. shellcheck is
# installed from conda-forge if it is not on PATH.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/conda.sh

missing() {
  if [[ ,${REHEARSE_REQUIRE:-}, == *,all,* ]]; then
    echo "error: $1" >&2
    exit 1
  fi
  echo "WARNING: $1" >&2
}

find_shellcheck() {
  local place
  command -v shellcheck && return 0
  place=$(conda_install shellcheck-0.11.0 "apt-get install shellcheck" shellcheck=0.11.0) || return
  echo "$place/bin/shellcheck"
}

if shellcheck=$(find_shellcheck); then
  # Left out: notes about `$` in single quotes, `\` in echo, and `tr a-z A-Z`, which these scripts use on purpose.
  "$shellcheck" --external-sources --exclude=SC2016,SC2018,SC2019,SC2028 .ci/run ci/*.sh
else
  missing "shellcheck is not installed: the shell scripts were not checked"
fi
if cargo fmt --version >/dev/null 2>&1; then
  cargo fmt --all --check
  rustfmt --check --edition 2024 fuzz/fuzz_targets/*.rs # not part of the workspace
else
  missing "rustfmt is not installed: formatting was not checked"
fi
if cargo clippy --version >/dev/null 2>&1; then
  cargo clippy --workspace --all-targets --all-features --locked -- -D warnings
else
  missing "clippy is not installed: lints were not checked"
fi
