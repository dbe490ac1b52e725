#!/usr/bin/python3 -IS
"""Installed as `systemctl`, `systemd-run` and `journalctl`. Passes the call to systemd.py."""

import json
import os
import socket
import sys

with socket.socket(socket.AF_UNIX) as connection:
    connection.connect("/run/systemd/private")
    connection.sendall(json.dumps([os.path.basename(sys.argv[0]), *sys.argv[1:]]).encode() + b"\n")
    code, output, errors = json.load(connection.makefile())
sys.stdout.write(output)
sys.stderr.write(errors)
sys.exit(code)
