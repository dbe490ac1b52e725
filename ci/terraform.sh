#!/usr/bin/env bash
# Installs Terraform and the AWS provider from conda-forge, once, and prints the path of Terraform. The tests find both
# there. Needs `micromamba`, and 1.5 GB on the disk.
#
#   ci/terraform.sh            into $XDG_CACHE_HOME/rehearse (~/.cache/rehearse)
#   ci/terraform.sh --remove   removes them
#
# Exit code: 0 if they are installed, 2 for wrong arguments, otherwise 10.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/lib/conda.sh

terraform=1.15.5
aws=6.46.0
name=terraform-$terraform-aws-$aws # also in harness/tests/needs/find.rs

case "$*" in
  '') ;;
  --remove)
    rm -rf "$(conda_folder "$name")"
    exit 0
    ;;
  *)
    echo "usage: ci/terraform.sh [--remove]" >&2
    exit 2
    ;;
esac

place=$(conda_install "$name" "put \`terraform\` on PATH, and set REHEARSE_TERRAFORM_PLUGINS to a mirror of providers" \
  "terraform=$terraform" "terraform-provider-aws=$aws")
echo "$place/bin/terraform"
