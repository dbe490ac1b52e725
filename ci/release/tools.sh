#!/usr/bin/env bash
# Installs what ci/release.sh needs for an architecture, unless it is installed: the standard library and a linker.
# Needs Debian or Ubuntu, and rustup.
#
#   ci/release/tools.sh ARCH [--print]      --print: only prints the commands
set -euo pipefail
case ${1:-} in
  amd64) triple=x86_64-unknown-linux-gnu gnu=x86_64-linux-gnu ;;
  arm64) triple=aarch64-unknown-linux-gnu gnu=aarch64-linux-gnu ;;
  s390x) triple=s390x-unknown-linux-gnu gnu=s390x-linux-gnu ;;
  *)
    echo "error: missing or unknown architecture; usage: ci/release/tools.sh ARCH (amd64, arm64, s390x)" >&2
    exit 2
    ;;
esac
run() {
  echo "+ $*" >&2
  [ "$print" = yes ] || "$@"
}
print=no
[ "${2:-}" != --print ] || print=yes
as_root=()
[ "$(id -u)" = 0 ] || as_root=(sudo)
if ! ls "$(rustc --print target-libdir --target "$triple")"/libstd-*.rlib >/dev/null 2>&1; then
  run rustup target add "$triple"
fi
if ! command -v "$gnu-gcc" >/dev/null; then
  run "${as_root[@]}" apt-get update
  run "${as_root[@]}" apt-get install --yes --no-install-recommends "gcc-${gnu/_/-}" "libc6-dev-$1-cross"
fi
