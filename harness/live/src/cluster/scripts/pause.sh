#!/bin/sh
systemctl kill --signal=STOP --kill-who=main nomad
