#!/usr/bin/env bash
# Checks the scripts for isolate and heal with each kind of packet filter.
set -euo pipefail
# shellcheck source=ci/vm/live/expect.sh
. /share/expect.sh

export peers='10.9.0.2 10.9.0.3'

# Prints which packets arrive, for each address of the neighbour. UDP shows each direction by itself.
open_ways() {
  python3 - <<'PYTHON'
import os, socket

def bound(address: str) -> socket.socket:
    end = socket.socket(type=socket.SOCK_DGRAM)
    end.bind((address, 0))
    end.settimeout(1)
    return end

def arrives(sender: socket.socket, receiver: socket.socket) -> bool:
    try:
        sender.sendto(b"x", receiver.getsockname())
        return receiver.recv(1) == b"x"
    except OSError:
        return False

own = bound("10.9.0.10")
os.setns(os.open("/run/netns/neighbour", os.O_RDONLY))
ends = {last: bound(f"10.9.0.{last}") for last in (1, 2, 3)}
print("to", *(last for last in ends if arrives(own, ends[last])), end=" ")
print("from", *(last for last in ends if arrives(ends[last], own)))
PYTHON
}

is_healed() { [ "$(send network)" = "$before" ] && [ "$(open_ways)" = "to 1 2 3 from 1 2 3" ]; }

check_filter() {
  before=$(send network)
  expect "$1: heal works if nothing was done" send heal
  send isolate
  expect "$1: only the peers are cut off, in both directions" test "$(open_ways)" = "to 1 from 1"
  expect "$1: the filter is visible" test "$(send network)" != "$before"
  send heal
  expect "$1: heal restores the network" is_healed
}

# So the script itself must turn on the check of source addresses.
sysctl -q net.ipv4.conf.{all,eth0}.rp_filter=0
check_filter nftables
rm /usr/sbin/nft
check_filter iptables
rm /usr/sbin/iptables
check_filter routes
