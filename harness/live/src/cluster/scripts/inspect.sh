#!/bin/sh
if systemctl is-active --quiet nomad; then echo active; fi
if systemctl is-enabled nomad > /dev/null 2>&1; then echo enabled; fi
if [ -x /usr/bin/python3 ]; then echo python; fi
