#!/bin/sh
if agent=$(agent_process 2> /dev/null) && has_state "$agent" T; then kill -CONT "$agent"; else echo over; fi
# A program that has started the agent may be frozen, too.
has_no_main_process || systemctl kill --signal=CONT --kill-who=main nomad
