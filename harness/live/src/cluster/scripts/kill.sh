#!/bin/sh
set -eu
mkdir -p /run/systemd/system/nomad.service.d
printf '[Service]\nRestart=no\n' > /run/systemd/system/nomad.service.d/rehearse.conf
systemctl daemon-reload
systemctl kill --signal=KILL --kill-who=main nomad
turns=0
while systemctl is-active --quiet nomad; do
  turns=$((turns + 1))
  [ $turns -lt 50 ] || { echo 'the process is still there' >&2; exit 9; }
  sleep 0.2
done
