#!/bin/sh
# Needs the variable `peers`, with addresses between spaces.
if command -v nft > /dev/null; then
  nft -f - << EOF
table inet rehearse {
  set peers { type ipv4_addr; elements = { $(echo "${peers:?}" | tr ' ' ,) }; }
  chain input { type filter hook input priority -300; ip saddr @peers drop; }
  chain output { type filter hook output priority -300; ip daddr @peers drop; }
  chain forward { type filter hook forward priority -300; ip saddr @peers drop; ip daddr @peers drop; }
}
EOF
elif command -v iptables > /dev/null; then
  iptables -N REHEARSE
  for peer in $peers; do
    iptables -A REHEARSE -s "$peer" -j DROP
    iptables -A REHEARSE -d "$peer" -j DROP
  done
  for chain in INPUT OUTPUT FORWARD; do iptables -I $chain -j REHEARSE; done
else
  if [ "$(cat /proc/sys/net/ipv4/conf/all/rp_filter)" = 0 ]; then
    echo 2 > /proc/sys/net/ipv4/conf/all/rp_filter
    echo 0 > /run/rehearse.rp_filter
  fi
  for peer in $peers; do ip -4 route replace blackhole "$peer" proto 213; done
fi
