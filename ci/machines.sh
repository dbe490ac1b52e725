#!/usr/bin/env bash
# Installs what harness/tests/machines needs, once, and prints the path of the Python that runs it.
# The first call needs root on Debian or Ubuntu, Docker and `micromamba`.
#
#   ci/machines.sh           into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse), and an image into Docker
#   ci/machines.sh --paths   prints NAME=VALUE for each thing instead
#
# Exit code: 0 if everything is installed, 2 for wrong arguments.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/conda.sh
. ci/lib/debian.sh

if [ $# != 0 ] && [ "$*" != --paths ]; then
  echo "usage: ci/machines.sh [--paths]" >&2
  exit 2
fi

packages=(python3 openssh-server sudo iproute2 curl procps nftables tini)
version=$(sha256sum <<<"$debian_suite ${packages[*]}" | cut -c 1-12)
image=plain-test-machine:$version
archive=$(rehearse_cache)/machine-$version.tar

install_if_missing ssh openssh-client
install_if_missing curl curl
if ! docker image inspect "$image" >/dev/null 2>&1; then
  if [ ! -e "$archive" ]; then
    echo "building $archive from Debian's packages" >&2
    mkdir -p "${archive%/*}"
    trap 'rm -f "$archive.$$"' EXIT
    debian_bootstrap "$archive.$$" --format=tar --include="${packages[*]}" --customize-hook='rm "$1"/etc/ssh/ssh_host_*'
    mv "$archive.$$" "$archive"
  fi
  docker import "$archive" "$image" >/dev/null
fi
moto=$(ci/moto.sh)
nomad=$(ci/nomad.sh)
terraform=$(ci/terraform.sh)
# Many configurations create their SSH key, and look up the operator's address.
providers=$(conda_install terraform-tls-4.3.0-http-3.6.0 "leave out the tests with machines" \
  terraform-provider-tls=4.3.0 terraform-provider-http=3.6.0)

if [ $# = 0 ]; then
  echo "${moto%/*}/python"
else
  printf '%s\n' "image=$image" "nomad=$nomad" "terraform=$terraform" "providers=$providers"
fi
