#!/usr/bin/env bash
# Runs all tests, including the slow ones: every scenario, every planted defect, 200 random histories of a cluster with
# faults, and a cluster with a hundred clients. The program is optimised, but not for size, so that it builds within
# minutes.
set -euo pipefail
cd "$(dirname "$0")/.."
. ci/nextest.sh
# .config/nextest.toml defines which tests must run alone, and the time limits.
install_nextest_if_missing
exec cargo nextest run --workspace --locked --cargo-profile nightly --profile nightly --run-ignored all "$@"
