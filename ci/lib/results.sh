#!/usr/bin/env bash
# Sourced by CI scripts. Runs several parts although some of them fail, and prints a table of their results. A run that
# has failed or was interrupted can go on with what is left.
result_rows=()
failed_parts=()

# Begins a run, or with REHEARSE_CONTINUE goes on with the last one. $1: the name under which its progress is stored.
begin_run() {
  progress=${CARGO_TARGET_DIR:-target}/progress/$1
  [ -n "${REHEARSE_CONTINUE:-}" ] || rm -rf "$progress"
  mkdir -p "$progress"
}

# $1: the name of a part; others: its command, which runs in a subshell.
run_and_note() {
  local began=$SECONDS result=passed code
  if [ -e "$progress/$1.passed" ]; then
    result_rows+=("$(cat "$progress/$1.passed")  (in an earlier run)")
    return
  fi

  echo "running: $1" >&2
  # `set -e` would have no effect in a command whose result is tested.
  set +e
  (
    set -e
    export REHEARSE_TEST_PROGRESS=$progress/$1 # ci/test.sh notes there which tests have passed
    "${@:2}"
  )
  code=$?
  set -e
  if [ "$code" != 0 ]; then
    result=FAILED
    failed_parts+=("$1")
  fi
  result_rows+=("$(printf '%-22s %s %5d s' "$1" "$result" $((SECONDS - began)))")
  echo "${result_rows[-1]}" >&2
  [ "$code" != 0 ] || echo "${result_rows[-1]}" >"$progress/$1.passed"
}

# Fails if a part has failed.
print_results() {
  printf '\n%-22s %s %7s\n' part result time
  printf '%s\n' "${result_rows[@]}"
  if [ ${#failed_parts[@]} != 0 ]; then
    echo "error: these parts failed: ${failed_parts[*]}" >&2
    echo "  hint: add --continue to run only what has not passed" >&2
    return 1
  fi
  echo "all parts have passed; this run took $SECONDS s"
}
