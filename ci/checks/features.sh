#!/usr/bin/env bash
# Checks the Cargo features of the library: that each one alone compiles without warnings, and that a crate without any
# can test on real Nomad, and is told which feature it lacks for the rest.
#
#   ci/checks/features.sh
set -euo pipefail
cd "$(dirname "$0")/../.."
project=$PWD
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

for feature in simulator terraform live scenarios scenario-tests; do
  cargo clippy --locked --package nomad-harness --no-default-features --features "$feature" -- -D warnings
done

unset "${!REHEARSE_@}"
CARGO_TARGET_DIR=$(realpath -m "${CARGO_TARGET_DIR:-target}")
REHEARSE_NOMAD_BINARY=$(ci/nomad.sh)
export CARGO_TARGET_DIR REHEARSE_NOMAD_BINARY REHEARSE_PULL=never

mkdir "$scratch/tests"
cp -r Cargo.lock jobs examples/cargo-test/infra "$scratch"
cp ci/checks/without_features.rs "$scratch/tests"
cd "$scratch"
cat >Cargo.toml <<TOML
[package]
name = "team"
edition = "2024"

[workspace]

[features]
scenarios = ["nomad-harness/scenarios"]

[dev-dependencies]
nomad-harness = { path = '$project/harness', default-features = false }
tokio = { version = "1", features = ["macros"] }

[profile.dev]
debug = false
TOML
if cargo tree --prefix none | grep -E '^rehearse-(compare|job-test) '; then
  echo 'error: a crate without features compiles these' >&2
  exit 1
fi
cargo test --test without_features -- --test-threads 1
cargo test --features scenarios --test without_features with_scenarios:: -- --test-threads 1

echo 'use nomad_harness::prelude::*; fn main() { Terraform::folder("infra"); }' >tests/boot.rs
errors=$(cargo test --test boot 2>&1 || true)
if ! grep -F 'needs the feature `terraform`' <<<"$errors"; then
  echo "$errors"$'\n''error: the compiler does not name the feature `terraform`' >&2
  exit 1
fi
