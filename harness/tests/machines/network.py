"""A network between the operator and the machines."""

import uuid
from ipaddress import IPv4Network

from programs import run


class Network:
    def __init__(self, name: str, cidr: str) -> None:
        self.name = name
        self.addresses = IPv4Network(cidr)
        self.host = str(self.addresses[1])
        # Without an address of its own, a bridge changes it when a machine leaves.
        run("ip", "link", "add", name, "address", hardware_address(self.host), "up", "type", "bridge")
        run("ip", "address", "add", f"{self.host}/{self.addresses.prefixlen}", "dev", name)

    def connect(self, process: int, interface: str, address: str) -> None:
        """Adds an interface to the namespace of a process."""
        peer = ["peer", "name", interface, "address", hardware_address(address), "netns", str(process)]
        run("ip", "link", "add", "v" + uuid.uuid4().hex[:8], "master", self.name, "up", "type", "veth", *peer)
        inside = ["nsenter", f"--target={process}", "--net", "ip"]
        run(*inside, "address", "add", f"{address}/{self.addresses.prefixlen}", "dev", interface)
        run(*inside, "link", "set", interface, "up")


def hardware_address(address: str) -> str:
    return bytes([2, 0, *map(int, address.split("."))]).hex(":")
