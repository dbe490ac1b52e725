#!/bin/sh
# Finds the agent's own process. The scripts that need it begin with this text.
set -eu
DROP_IN=/run/systemd/system/nomad.service.d/rehearse.conf

fail() { echo "$1" >&2; exit 9; }
property() { systemctl show --property="$1" nomad | cut -d = -f 2; }
has_state() { grep -qs "^State:.[$2]" "/proc/$1/status"; }
has_ended() { ! has_state "$1" ^ZX; }

# Prints the first `nomad agent` in the tree of the process $1, which may be a script that has started it.
agent_below() {
  if tr '\0' ' ' 2> /dev/null < "/proc/$1/cmdline" | grep -qE '^[^ ]*nomad[^/ ]* agent '; then
    echo "$1"
  elif [ "${1:-0}" != 0 ]; then
    grep -ls "^PPid:.$1\$" /proc/[0-9]*/status | cut -d / -f 3 | while read -r child; do agent_below "$child"; done
  fi | head -n 1
}

agent_process() { agent_below "$(property MainPID)" | grep . || fail 'the service `nomad` runs no agent'; }

# within SECONDS COMMAND...: returns whether the command succeeds in this time.
within() {
  turns=$(($1 * 10))
  shift
  until "$@"; do
    turns=$((turns - 1))
    [ $turns -gt 0 ] || return 1
    sleep 0.1
  done
}

forbid_restarts() {
  mkdir -p "${DROP_IN%/*}"
  printf '[Service]\nRestart=no\n' > "$DROP_IN"
  systemctl daemon-reload
}

has_no_main_process() { [ "$(property MainPID)" = 0 ]; }

# Checks that the agent with the process $1 has ended, and prints the service's exit code as a shell would.
confirm_end() {
  within 10 has_ended "$1" || fail "the agent's process $1 is still there"
  within 10 has_no_main_process || fail 'the service `nomad` still runs'
  case $(property ExecMainCode) in
    2 | 3) echo "exit $((128 + $(property ExecMainStatus)))" ;;
    *) echo "exit $(property ExecMainStatus)" ;;
  esac
}
