#!/usr/bin/env bash
# Checks on Linux that `rehearse` compiles for macOS on arm64, without warnings. The compilers come from conda-forge,
# whose Rust for macOS is older than the one that we require.
# Nothing is linked, because that needs the framework `Security` from Apple's SDK.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/conda.sh

tools=$(conda_install macos-rust-1.96 "run \`cargo check\` on a Mac" rust=1.96 rust-std-aarch64-apple-darwin=1.96 zig)
target=${CARGO_TARGET_DIR:-target}/macos
mkdir -p "$target"

# `ring` needs a C compiler. zig knows the target, but not the options with which the crate `cc` names it.
compiler=$(realpath "$target")/cc
cat >"$compiler" <<'SCRIPT'
#!/usr/bin/env bash
options=()
while [ $# -gt 0 ]; do
  case $1 in
    -arch) shift ;;
    --target=* | -mmacosx-version-min=* | -gfull) ;;
    *) options+=("$1") ;;
  esac
  shift
done
exec "$ZIG" cc -target aarch64-macos "${options[@]}"
SCRIPT
chmod +x "$compiler"

ZIG=$tools/bin/zig RUSTC=$tools/bin/rustc RUSTFLAGS=-Dwarnings CARGO_TARGET_DIR=$target \
  CC_aarch64_apple_darwin=$compiler AR_aarch64_apple_darwin=ar \
  CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_LINKER=cc CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=cc \
  "$tools/bin/cargo" check --locked --ignore-rust-version --keep-going --package nomad-harness --target aarch64-apple-darwin
