#!/bin/sh
systemctl kill --signal=HUP --kill-who=main nomad
