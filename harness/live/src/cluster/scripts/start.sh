#!/bin/sh
has_no_main_process || echo over
if [ -e "$DROP_IN" ]; then
  rm "$DROP_IN"
  rmdir "${DROP_IN%/*}" 2> /dev/null || true
fi
systemctl daemon-reload
systemctl reset-failed nomad 2> /dev/null || true
systemctl start nomad
