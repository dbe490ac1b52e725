#!/bin/sh
agent=$(agent_process)
kill -HUP "$agent"
