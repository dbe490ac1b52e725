#!/usr/bin/env bash
# Builds the program that runs inside containers, statically linked, for one architecture.
#
#   ci/build-static.sh ARCH           ARCH: amd64, arm64, s390x
#   ci/build-static.sh ARCH --debug   for tests: builds much faster, but is too slow for measurements, and ends at
#                                     any panic, e.g. when it reads a damaged Raft log
#
# Writes target/static/ARCH/rehearse-agent, unless that file is up to date. Uses this machine's compiler if it has a
# linker and the standard library for ARCH (`rustup target add`). Otherwise, builds in the image of
# ci/cross-image.sh, or on macOS in Rust's own image, without network, from vendored sources.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/debian.sh

# On macOS, ci/cross-image.sh cannot run. This image is used there, as a container of the target's architecture.
rust_image=rust:1.100.1-slim-trixie
[ "$(uname)" != Darwin ] || command -v sha256sum >/dev/null || sha256sum() { shasum -a 256 "$@"; }

limit_bytes=$((25 * 1024 * 1024)) # for the optimised program

choose_target() {
  case $1 in
    amd64) triple=x86_64-unknown-linux-gnu gnu=x86_64-linux-gnu machine='X86-64' ;;
    arm64) triple=aarch64-unknown-linux-gnu gnu=aarch64-linux-gnu machine='AArch64' ;;
    s390x) triple=s390x-unknown-linux-gnu gnu=s390x-linux-gnu machine='S/390' ;;
    *)
      echo "error: unknown architecture \`$1\`: use amd64, arm64 or s390x" >&2
      exit 2
      ;;
  esac
  # The `cc` crate and cargo use this form of the triple in the names of environment variables.
  local lower=${triple//-/_}
  # Optimise for size, which halves the code and the compiler's work. Speed matters less here, because agents of this
  # machine's own architecture run a copy of `rehearse` instead. Without link-time optimisation, the program is a
  # quarter larger, but takes half as long to build, and users wait for this build.
  build_settings=(
    "CARGO_PROFILE_RELEASE_OPT_LEVEL=s"
    "CARGO_PROFILE_RELEASE_LTO=off"
    "CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16"
    "CARGO_PROFILE_DEV_OPT_LEVEL=0"
    "CARGO_PROFILE_DEV_STRIP=true"
    "CARGO_PROFILE_DEV_PANIC=abort"
    "RUSTFLAGS=-C target-feature=+crt-static"
    "CARGO_TARGET_$(tr a-z A-Z <<<"$lower")_LINKER=$gnu-gcc"
    "CC_$lower=$gnu-gcc"
    "AR_$lower=$gnu-ar"
  )
  build_arguments=(build --profile "$profile" --locked --package rehearse-agent --bin agent --target "$triple")
}

# Prints a hash of everything that the program is built from, except the build image: a newer image gives the same
# program.
sources_hash() {
  { find images/{agent,hcl,jobspec,tools} -type f | LC_ALL=C sort | while read -r file; do sha256sum "$file"; done
    sha256sum Cargo.toml Cargo.lock ci/build-static.sh
    echo "$profile"; } | sha256sum | cut -d' ' -f1
}

can_build_natively() {
  command -v cargo >/dev/null && command -v "$gnu-gcc" >/dev/null &&
    ls "$(rustc --print target-libdir --target "$triple" 2>/dev/null)"/libstd-*.rlib >/dev/null 2>&1
}

build_natively() {
  echo "building for $arch with this machine's $(rustc --version)" >&2
  env "${build_settings[@]}" CARGO_TARGET_DIR="$work" cargo "${build_arguments[@]}"
  readelf=readelf
}

# Stores the sources of all dependencies in the cache, and sets `vendor` to their folder.
vendor_sources() {
  vendor=$(rehearse_cache)/vendor-$(sha256sum Cargo.lock | cut -c1-16)
  [ -e "$vendor/.complete" ] && return 0
  echo "vendoring the dependencies' sources" >&2
  mkdir -p "$(rehearse_cache)"
  find "$(rehearse_cache)" -maxdepth 1 -name 'vendor-*' -exec rm -rf {} +
  cargo vendor --quiet --locked --versioned-dirs "$vendor" >/dev/null
  touch "$vendor/.complete"
}

build_in_image() {
  local image
  local platform=()
  if [ "$(uname)" = Darwin ]; then
    image=$rust_image platform=(--platform "linux/$arch")
  else
    image=$(ci/cross-image.sh "$arch" | tail -n 1)
  fi
  vendor_sources
  # Mount this folder at /build/out, because cargo does not accept a configuration file in a folder at the root.
  cat >"$work/vendored.toml" <<'END'
[source.crates-io]
replace-with = "vendored"
[source.vendored]
directory = "/build/vendor"
END
  in_image=(docker run --rm --interactive "${platform[@]}" --network none --user "$(id -u):$(id -g)"
    -v "$PWD:/build/src:ro" -v "$vendor:/build/vendor:ro" -v "$PWD/$work:/build/out"
    -w /build/src -e CARGO_TARGET_DIR=/build/out -e CARGO_HOME=/build/out/home)
  local setting
  for setting in "${build_settings[@]}"; do in_image+=(-e "$setting"); done
  in_image+=("$image")
  echo "building for $arch in $image" >&2
  # Stop the build when this script ends, even if the script is killed: the container reads from a pipe that only
  # this script keeps open.
  local pipe=$work/alive
  rm -f "$pipe"
  mkfifo "$pipe"
  exec 9<>"$pipe"
  local with_us='exec 3<&0; "$@" & build=$!; { cat >/dev/null; kill $build; } <&3 & wait $build'
  "${in_image[@]}" sh -c "$with_us" sh \
    cargo --config /build/out/vendored.toml "${build_arguments[@]}" --offline <"$pipe" 9>&-
  exec 9>&-
  readelf=in_image_readelf
}

in_image_readelf() {
  local file=${!#}
  "${in_image[@]}" readelf "${@:1:$#-1}" "/build/out/${file#"$work"/}" </dev/null
}

# Checks that the program is for the right architecture, statically linked, and small enough.
check_program() {
  local program=$1 headers bytes
  headers=$("$readelf" -hlW "$program")
  grep -q "Machine:.*$machine" <<<"$headers" || {
    echo "error: $program is not for $arch: $(grep Machine: <<<"$headers")" >&2
    return 1
  }
  ! grep -q INTERP <<<"$headers" || {
    echo "error: $program is not static: $(grep -i 'interpreter' <<<"$headers")" >&2
    return 1
  }
  bytes=$(wc -c <"$program")
  [ "$profile" = dev ] || [ "$bytes" -le "$limit_bytes" ] || {
    echo "error: $program has $bytes bytes, more than $limit_bytes" >&2
    return 1
  }
}

case $#:${2:-} in
  1:) profile=release folder=release ;;
  2:--debug) profile=dev folder=debug ;;
  *)
    echo "error: wrong arguments; usage: ci/build-static.sh ARCH [--debug] (ARCH: amd64, arm64, s390x)" >&2
    exit 2
    ;;
esac
arch=$1
choose_target "$arch"
result=target/static/$arch/rehearse-agent
work=target/static/build-$arch
sources=$(sources_hash)
if [ -x "$result" ] && [ "$(cat "$result.made-of" 2>/dev/null)" = "$sources" ]; then
  echo "up to date: $result" >&2
  exit 0
fi
mkdir -p "target/static/$arch" "$work"
begin=$SECONDS
if can_build_natively; then build_natively; else build_in_image; fi
program=$work/$triple/$folder/agent
check_program "$program"
# Replace the old program by renaming, because it may be in use.
install -m 0755 "$program" "$result.new"
mv -f "$result.new" "$result"
echo "$sources" >"$result.made-of"
echo "built: $result ($(($(wc -c <"$result") / 1024)) KiB, $((SECONDS - begin)) s)" >&2
