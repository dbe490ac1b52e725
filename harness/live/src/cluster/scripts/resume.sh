#!/bin/sh
if systemctl is-active --quiet nomad; then systemctl kill --signal=CONT --kill-who=main nomad; fi
