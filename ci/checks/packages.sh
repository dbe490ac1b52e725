#!/usr/bin/env bash
# Checks that the last commit can be published and installed. It publishes nothing.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ci/lib/archive.sh
source=$PWD
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$source/target}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Installs the command with these arguments of `cargo install`, and runs the README's scenarios.
install_and_run() {
  cargo install --quiet --debug --force --root "$work" "$@"
  "$work/bin/rehearse" run leader-failover job-rollout --engine simulator --pull never --quiet
}

git clone --quiet . "$work/clone"
# Verifying compiles each package apart, which takes half an hour. The last step compiles them together, and
# `cargo publish` verifies them all before it uploads one.
(cd "$work/clone" && cargo package --quiet --no-verify --workspace --exclude shop-in-workspace --exclude tidy --locked)
cd "$work"
# Until they are published, the packages find each other through patches.
echo '[patch.crates-io]' >patches.toml
for package in "$CARGO_TARGET_DIR"/package/*-"$version".crate; do
  name=$(basename "$package" .crate)
  tar -xzf "$package"
  ls "$name"/{README.md,LICENSE-MIT,LICENSE-APACHE} >/dev/null
  [[ $name == nomad-harness-* ]] || echo "${name%-"$version"} = { path = '$work/$name' }" >>patches.toml
done
install_and_run --locked --git "file://$work/clone" nomad-harness

rm -rf clone
install_and_run --locked --config patches.toml --path "nomad-harness-$version"
echo "the packages work"
