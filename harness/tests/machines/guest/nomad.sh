#!/bin/sh
# Installed as `nomad`. Runs real Nomad, with what a client needs on a test machine.
export CHECKPOINT_DISABLE=1
[ "${1:-}" = agent ] || exec /machine/nomad "$@"
if grep -rq bootstrap_expect /etc/nomad.d && ! grep -rqE '^\W*client\b' /etc/nomad.d; then
  exec /machine/nomad "$@"
fi
grep -rqE 'driver\.raw_exec\.enable\W+1' /etc/nomad.d || set -- "$@" -config /machine/guest/raw-exec.hcl
exec /machine/nomad "$@" -config /machine/guest/client.hcl
