#!/bin/sh
agent=$(agent_process)
# A script that has started the agent may not pass on systemd's signal.
if [ "$agent" != "$(property MainPID)" ]; then
  forbid_restarts
  kill -CONT "$agent"
  kill "-$(property KillSignal)" "$agent"
  within 90 has_ended "$agent" || kill -KILL "$agent"
fi
systemctl stop nomad
confirm_end "$agent"
