#!/bin/sh
agent=$(agent_process)
kill -STOP "$agent"
within 10 has_state "$agent" T || fail "the agent's process $agent is not frozen"
