#!/bin/sh
agent=$(agent_process)
forbid_restarts
systemctl kill --signal=KILL --kill-who=main nomad
has_ended "$agent" || kill -KILL "$agent" || true
confirm_end "$agent"
