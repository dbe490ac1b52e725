#!/usr/bin/env bash
# Checks the formatting, and runs the lints for Rust, shell, Python and the GitHub workflows. Warnings are errors.
# It finds the scripts by itself, and skips only those in ci/check-exceptions.txt.
#
#   ci/check.sh [format | clippy]   runs all checks, or only those that compile nothing, or only clippy
#
# A check whose tool is missing is left out with a warning, or fails if REHEARSE_REQUIRE contains `all`. shellcheck,
# ruff, mypy and actionlint are installed from conda-forge if they are not on PATH.
set -euo pipefail
shopt -s extglob
cd "$(dirname "$0")/.."
. ci/lib/conda.sh

missing() {
  if [[ ,${REHEARSE_REQUIRE:-}, == *,all,* ]]; then
    echo "error: $1" >&2
    exit 1
  fi
  echo "WARNING: $1" >&2
}

# Prints the path of a program, and installs it if it is not on PATH. $1: its name; $2: its version.
find_program() {
  local place
  command -v "$1" && return 0
  place=$(conda_install "$1-$2" "install $1 yourself, and put it on PATH" "$1=$2") || return
  echo "$place/bin/$1"
}

# Prints the project's files, also those that are not committed yet.
all_files() {
  if [ -e .git ]; then
    git -c core.quotePath=false ls-files --cached --others --exclude-standard
  else
    find . -name target -prune -o -type f -print | cut -c3-
  fi
}

# Prints the scripts that a tool checks, each ended by a null byte. $1: the tool; $2: a pattern for their endings, and
# for the program in the first line of a file without an ending; $3: a pattern for paths to skip.
scripts_for() {
  all_files | grep -E "\.($2)\$|(^|/)[^./]+\$" | while IFS= read -r file; do
    if [[ ! -f $file || $file =~ ${3:-^$} ]] || grep -qxF "$1 $file" ci/check-exceptions.txt; then
      continue
    fi
    if [[ ${file##*/} == *.* ]] || head -n 1 "$file" | grep -qE "^#!.*[/ ]($2)( |\$)"; then
      printf '%s\0' "$file"
    fi
  done
}

check_python() {
  local ruff mypy python='py|python3?'
  if ruff=$(find_program ruff 0.16.9); then
    # The rules are named, because the default differs between versions.
    scripts_for ruff "$python" | xargs -0 "$ruff" check --isolated --no-cache --quiet --select E4,E7,E9,F,B
  else
    missing "ruff is not installed: Python was not checked"
  fi
  if mypy=$(find_program mypy 2.3.0); then
    set -- "$mypy"
    # The first line of our copy names the folder in which it was installed, which has been renamed.
    command -v mypy >/dev/null || set -- "${mypy%/*}/python" -m mypy
    # One at a time, because scripts in different folders may have the same name.
    scripts_for mypy "$python" '(^|/)(tests/|test_[^/]*$)' |
      xargs -0 -n 1 "$@" --strict --no-error-summary --cache-dir=/dev/null
  else
    missing "mypy is not installed: the types in Python were not checked"
  fi
}

check_format() {
  local shims=harness/first-boot/src/shims
  check_python
  if shellcheck=$(find_program shellcheck 0.11.0); then
    # Left out: notes about `$` in single quotes, `\` in echo, and `tr a-z A-Z`, which these scripts use on purpose.
    scripts_for shellcheck 'sh|bash' "^$shims/[^/]*\.sh\$" |
      xargs -0 "$shellcheck" --external-sources --exclude=SC2016,SC2018,SC2019,SC2028
    # The shims are the parts of one script. They match with patterns in variables, and store names of commands.
    cat "$shims"/{base,!(base|main),main}.sh |
      "$shellcheck" --severity=warning --exclude=SC2163,SC2164,SC2209,SC2254 -
  else
    missing "shellcheck is not installed: the shell scripts were not checked"
  fi
  if actionlint=$(find_program actionlint 1.7.12); then
    "$actionlint" -shellcheck="$shellcheck" -pyflakes= .github/workflows/*.yml
  else
    missing "actionlint is not installed: the GitHub workflows were not checked"
  fi
  if cargo fmt --version >/dev/null 2>&1; then
    cargo fmt --all --check
    rustfmt --check --edition 2024 ci/checks/*.rs fuzz/fuzz_targets/*.rs examples/*/{src/main,tests/*,tests/*/main}.rs # not part of the workspace
  else
    missing "rustfmt is not installed: formatting was not checked"
  fi
}

check_clippy() {
  if cargo clippy --version >/dev/null 2>&1; then
    cargo clippy --workspace --all-targets --all-features --locked -- -D warnings
    cargo clippy --workspace --test 'shop*' --all-features --locked -- -D warnings # `--all-targets` leaves them out
    cargo clippy --package nomad-harness --no-default-features --locked -- -D warnings
  else
    missing "clippy is not installed: lints were not checked"
  fi
}

case $* in
  "")
    check_format
    check_clippy
    ;;
  format) check_format ;;
  clippy) check_clippy ;;
  *)
    echo "usage: ci/check.sh [format | clippy]" >&2
    exit 2
    ;;
esac
