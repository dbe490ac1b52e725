#!/usr/bin/env bash
# Fuzzes the parsers of all files that users write.
#
#   ci/fuzz.sh [SECONDS [TARGET...]]      by default, 60 seconds for each target, and all targets
#
# Uses `cargo fuzz` with a nightly compiler if they are installed. Otherwise, repeats the test `mutations` with many
# more random changes, and a new seed each time. If a parser crashes, prints the input and exits with 1.
set -euo pipefail
cd "$(dirname "$0")/.."
seconds=${1:-60}
[ $# = 0 ] || shift
targets=("$@")
[ $# -gt 0 ] || mapfile -t targets < <(basename -s .rs fuzz/fuzz_targets/*.rs)
if cargo +nightly fuzz --version >/dev/null 2>&1; then
  for target in "${targets[@]}"; do
    mkdir -p "fuzz/corpus/$target"
    seeds=()
    case $target in
      scenario) seeds=(scenarios) ;;
      job) seeds=(jobs) ;;
      terraform) seeds=(terraform) ;;
      report) seeds=(harness/scenario/src/report/html/fixtures) ;;
      matrix) seeds=(ci) ;;
      *) seeds=("fuzz/seeds/$target") ;;
    esac
    cargo +nightly fuzz run "$target" "fuzz/corpus/$target" "${seeds[@]}" -- -max_total_time="$seconds" -max_len=20000
  done
  exit 0
fi
echo "\`cargo fuzz\` or a nightly compiler is not installed: running the test \`mutations\` instead" >&2
cargo test --locked -p nomad-harness --test files --no-run
end=$((SECONDS + seconds))
seed=1
while [ "$SECONDS" -lt "$end" ]; do
  REHEARSE_MUTATIONS=2000 REHEARSE_MUTATIONS_SEED=$seed cargo test --quiet --locked -p nomad-harness --test files -- --include-ignored --exact mutations::no_text_makes_a_parser_panic
  seed=$((seed + 1))
done
echo "$((seed - 1)) rounds of 2000 texts for each parser" >&2
