#!/bin/sh
# The filters of earlier releases have this timer, and the script /run/rehearse-heal.sh.
systemctl stop rehearse-heal.timer 2> /dev/null || true
systemctl reset-failed rehearse-heal.timer rehearse-heal.service 2> /dev/null || true
if command -v nft > /dev/null; then nft delete table inet rehearse 2> /dev/null || true; fi
if command -v iptables > /dev/null; then
  for chain in INPUT OUTPUT FORWARD; do iptables -D $chain -j REHEARSE 2> /dev/null || true; done
  iptables -F REHEARSE 2> /dev/null || true
  iptables -X REHEARSE 2> /dev/null || true
fi
ip -4 route show type blackhole proto 213 | while read -r _ address _; do
  ip -4 route del blackhole "$address" proto 213
done
if [ -e /run/rehearse.rp_filter ]; then
  cat /run/rehearse.rp_filter > /proc/sys/net/ipv4/conf/all/rp_filter
  rm -f /run/rehearse.rp_filter
fi
rm -f /run/rehearse-heal.sh
left=
if command -v nft > /dev/null && nft list table inet rehearse > /dev/null 2>&1; then left=nftables; fi
if command -v iptables > /dev/null && iptables -S 2> /dev/null | grep -q REHEARSE; then left=iptables; fi
if ip -4 route show type blackhole proto 213 | grep -q .; then left=routes; fi
[ -z "$left" ] || { echo "the packet filter is still there ($left)" >&2; exit 9; }
