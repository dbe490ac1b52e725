#!/bin/sh
if (agent_process) > /dev/null 2>&1; then echo agent; fi
if systemctl is-enabled nomad > /dev/null 2>&1; then echo enabled; fi
if [ -x /usr/bin/python3 ]; then echo python; fi
if [ -e /run/rehearse-isolate ] || [ -e /run/rehearse-heal.sh ]; then echo isolate; fi
if [ -e /run/rehearse-pause ]; then echo pause; fi
if [ -e /run/rehearse-kill ] || [ -e "$DROP_IN" ]; then echo kill; fi
