#!/usr/bin/env bash
# Checks the formatting and runs the lints. Warnings are errors.
set -euo pipefail
cd "$(dirname "$0")/.."
if cargo fmt --version >/dev/null 2>&1; then
  cargo fmt --all --check
  rustfmt --check --edition 2024 fuzz/fuzz_targets/*.rs # not part of the workspace
else
  echo "WARNING: rustfmt is not installed: formatting was not checked" >&2
fi
if cargo clippy --version >/dev/null 2>&1; then
  cargo clippy --workspace --all-targets --all-features --locked -- -D warnings
else
  echo "WARNING: clippy is not installed: lints were not checked" >&2
fi
