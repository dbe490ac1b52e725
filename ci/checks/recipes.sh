#!/usr/bin/env bash
# Runs the recipes of the manual on examples/matrix, in a clean Debian that has a release archive, but no Rust and
# no source. Then runs the set-up of our own workflows there. Needs root on amd64, Docker, micromamba, and the
# archive of `ci/release.sh amd64`.
#
#   ci/checks/recipes.sh REPORTS [RECIPE...]   RECIPE: laptop, github, action, gitlab, pytest, workflows; all by default
set -euo pipefail
reports=$(realpath "${1:?usage: ci/checks/recipes.sh REPORTS [RECIPE...]}")
shift
cd "$(dirname "$0")/../.."
. ci/lib/archive.sh
. ci/lib/debian.sh

image=localhost/rehearse-test/runner:$$
work=$(mktemp -d)
trap 'rm -rf "$work"; docker image rm --force "$image" >/dev/null 2>&1' EXIT
ci/qemu.sh arm64 s390x
# A part of what GitHub's runners have, and what recipes.py needs.
debian_bootstrap "$work/runner.tar" --include=python3-{pytest,venv,yaml} \
  --include=ca-certificates,curl,git,sudo --customize-hook='chroot "$1" useradd --create-home --uid 1001 runner' \
  --customize-hook='echo "runner ALL=(ALL) NOPASSWD: ALL" >"$1/etc/sudoers.d/runner"'
docker import "$work/runner.tar" "$image" >/dev/null
rm "$work/runner.tar"

cp -r --parents Cargo.toml ci .github docs examples/matrix "$work"
git archive HEAD >"$work/checkout.tar"
cp "target/release-archives/rehearse-$version-linux-amd64.tar.gz"{,.sha256} "$work"
install -D "$(command -v micromamba)" "$work/micromamba/micromamba"
for nomad in 1.9.7 1.11.3; do install -D "$(ci/nomad.sh "$nomad")" "$work/nomad-$nomad/nomad"; done
install -d -m 0777 "$reports/recipes"
chmod -R go+rX "$work"

socket=/var/run/docker.sock
options=(--rm --init --pull never --network host --user runner --group-add "$(stat -c %g $socket)" -v "$socket:$socket")
# The runner reaches the same mirrors as this machine.
for file in /etc/ssl/certs/ca-certificates.crt /etc/pip.conf; do
  [ ! -e "$file" ] || options+=(-v "$file:$file:ro")
done
docker run "${options[@]}" -v "$work:/given:ro" -v "$reports/recipes:/reports" \
  --env={http_proxy,https_proxy,no_proxy} --env={SSL_CERT_FILE,PIP_CERT}=/etc/ssl/certs/ca-certificates.crt \
  "$image" python3 -u /given/ci/checks/recipes.py "$@"
