#!/bin/sh
# Installed as `nomad`. Runs real Nomad, with what a client needs in a container.
export CHECKPOINT_DISABLE=1
[ "${1:-}" = agent ] || exec /machine/nomad "$@"
if grep -rq bootstrap_expect /etc/nomad.d && ! grep -rqE '^\W*client\b' /etc/nomad.d; then
  exec /machine/nomad "$@"
fi
grep -rqE 'driver\.raw_exec\.enable\W+1' /etc/nomad.d || set -- "$@" -config /machine/guest/raw-exec.hcl
# As root, a client ends because it cannot create control groups. This user may still read and write all files.
rights=+dac_override,+chown,+fowner,+net_bind_service
exec setpriv --reuid=daemon --inh-caps=$rights --ambient-caps=$rights \
  /machine/nomad "$@" -config /machine/guest/client.hcl
