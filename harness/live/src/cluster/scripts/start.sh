#!/bin/sh
set -eu
rm -f /run/systemd/system/nomad.service.d/rehearse.conf
systemctl daemon-reload
systemctl reset-failed nomad 2> /dev/null || true
systemctl start nomad
