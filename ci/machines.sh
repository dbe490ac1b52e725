#!/usr/bin/env bash
# Installs what harness/tests/machines needs, once, and prints the path of the Python that runs it.
# The first call needs root on Debian or Ubuntu, and `micromamba`.
#
#   ci/machines.sh           into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse)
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

packages=(python3 openssh-server sudo iproute2 curl procps nftables systemd haproxy openssl)
version=$(sha256sum <<<"$debian_suite ${packages[*]}" | cut -c 1-12)
image=$(rehearse_cache)/machine-$version

install_if_missing ssh openssh-client
install_if_missing curl curl
install_if_missing ip iproute2
if [ ! -e "$image" ]; then
  echo "building $image from Debian's packages" >&2
  mkdir -p "${image%/*}"
  trap 'rm -rf --one-file-system "$image.$$"' EXIT
  debian_bootstrap "$image.$$" --format=directory --include="${packages[*]}" --customize-hook='rm "$1"/etc/ssh/ssh_host_*'
  mv --no-target-directory "$image.$$" "$image"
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
