#!/usr/bin/env bash
# Installs moto, a simulated AWS API, for the tests of `--target aws`, and prints the path of its server.
#
#   ci/moto.sh               into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse), from PyPI, once
#   ci/moto.sh --remove      removes it
#
# The version is fixed, because 5.2.5 cannot change an instance's user data.
#
# Exit code: 0 if it is installed, 2 for wrong arguments, otherwise 10.
set -euo pipefail

version=5.1.12
place=${XDG_CACHE_HOME:-$HOME/.cache}/rehearse/moto-$version

case "${1:-}" in
  '') ;;
  --remove)
    rm -rf "$place"
    exit 0
    ;;
  *)
    echo "usage: ci/moto.sh [--remove]" >&2
    exit 2
    ;;
esac

if [ ! -x "$place/bin/moto_server" ]; then
  work=$place.$$
  trap 'rm -rf "$work"' EXIT
  mkdir -p "$work"
  if ! python3 -m venv --upgrade-deps "$work" >&2 && ! python3 -m venv "$work" >&2; then
    echo "error: python3 cannot create a virtual environment" >&2
    echo "  hint: apt-get install python3-venv" >&2
    exit 10
  fi
  # The server only needs Flask. `moto[server]` would install the dependencies of all other services, too.
  if ! "$work/bin/pip" install --quiet "moto[ec2,iam,ssm,sts]==$version" flask flask-cors >&2; then
    echo "error: cannot install moto $version from PyPI" >&2
    exit 10
  fi
  # The installed programs contain the path of the folder in which they were created. Replace it.
  grep -rlF "$work" "$work/bin" | xargs sed -i "s|$work|$place|g"
  rm -rf "$place"
  mv "$work" "$place"
fi
echo "$place/bin/moto_server"
