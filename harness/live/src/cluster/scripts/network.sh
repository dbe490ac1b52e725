#!/bin/sh
if command -v nft > /dev/null; then nft list table inet rehearse 2> /dev/null || true; fi
if command -v iptables > /dev/null; then iptables -S 2> /dev/null | grep REHEARSE || true; fi
ip -4 route show type blackhole
cat /proc/sys/net/ipv4/conf/all/rp_filter
