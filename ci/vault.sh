#!/usr/bin/env bash
# Installs Vault 1.21 from conda-forge into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse), once, and prints its path.
# Needs `micromamba`. Vault has the Business Source License: never put it into this repository or into a release.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/conda.sh

place=$(conda_install vault-1.21 "download Vault yourself, and use its path instead of this script's" vault=1.21)
echo "$place/bin/vault"
