"""Creates Docker's networks, and removes what a run has created."""

import fcntl
import os
from dataclasses import dataclass
from ipaddress import IPv4Network
from pathlib import Path

from programs import Failure, run

LABEL = "test-machines.owner"
PREFIX = f"machines-{os.getpid()}"


def identity(pid: str) -> str | None:
    """Returns the ID and the start time of a running process, because IDs are used again."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except (FileNotFoundError, ProcessLookupError):
        return None
    return None if fields[0] == "Z" else f"{pid}-{fields[19]}"


OWNER = identity(str(os.getpid()))


@dataclass(frozen=True)
class Network:
    name: str
    addresses: IPv4Network

    @property
    def host(self) -> str:
        """The address of this host in the network."""
        return str(self.addresses[1])


def create_network(name: str, cidr: str) -> Network:
    network = Network(f"{PREFIX}-{name}", IPv4Network(cidr))
    options = ["--internal", f"--label={LABEL}={OWNER}", f"--subnet={cidr}", f"--gateway={network.host}"]
    run("docker", "network", "create", *options, network.name)
    return network


def create_public_network() -> Network:
    """Takes the first free part of 198.18.0.0/15, which is reserved for tests."""
    for number in range(15):
        try:
            return create_network("public", f"198.18.{number}.0/24")
        except Failure:
            continue
    return create_network("public", "198.18.15.0/24")


def remove_own_and_abandoned() -> None:
    """Removes the containers and networks of this process, and those of processes that have ended."""
    with open(__file__) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Two runs must not remove the same object.
        if containers := own_and_abandoned("container", "ls", "--all"):
            run("docker", "rm", "--force", "--volumes", *containers)
        if networks := own_and_abandoned("network", "ls"):
            run("docker", "network", "rm", *networks)


def own_and_abandoned(*list_command: str) -> list[str]:
    listed = run("docker", *list_command, f"--filter=label={LABEL}", '--format={{.ID}} {{.Label "%s"}}' % LABEL)
    rows = map(str.split, listed.splitlines())
    return [id for id, owner in rows if owner == OWNER or owner != identity(owner.split("-")[0])]
