#!/usr/bin/env bash
# Sourced by the scripts that run in the virtual machine.

# eventually WHAT COMMAND...: ends the script unless the command succeeds within five minutes.
eventually() {
  local deadline=$((SECONDS + 300))
  until "${@:2}" || [ "$SECONDS" -ge "$deadline" ]; do sleep 1; done
  expect "$@"
}

# expect WHAT COMMAND...: ends the script unless the command succeeds now.
expect() {
  if ! "${@:2}"; then
    echo "error: expected that $1" >&2
    exit 1
  fi
  echo "ok: $1"
}

not() { ! "$@"; }

# Runs one of the scripts that `rehearse` sends to machines, without its permit.
send() { cat /share/scripts/{agent,"$1"}.sh | sh -s; }

# api_has PATH TEXT
api_has() { [[ $(curl -sf --max-time 10 "http://127.0.0.1:4646/v1/$1") == *"$2"* ]]; }

agent_is_ready() { api_has nodes '"Status":"ready"'; }
