"""made_up_cluster.py NOMAD NODES FULL SNAPSHOT: saves the snapshot of a large cluster, for ci/bench-capacity.sh.

One real server places the jobs, until FULL percent of the memory is in use. The nodes exist only in its state: this
program registers them over Nomad's RPC, and reports their allocations as running.
"""

import json
import random
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
import uuid
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgpack  # type: ignore

HOST = "127.0.0.1"
INSTANCES_PER_NODE = 10
NODES_PER_DATABASE = 20
MEMORY_MB = 16384
Json = dict[str, Any]


def free_port() -> int:
    with socket.create_server((HOST, 0)) as listener:
        return int(listener.getsockname()[1])


def until(test: Callable[[], object]) -> None:
    deadline = time.monotonic() + 600
    while not test():
        if time.monotonic() > deadline:
            sys.exit("error: the server did not get ready")
        time.sleep(0.1)


class Server:
    def __init__(self) -> None:
        self.ports = {name: free_port() for name in ("http", "rpc", "serf")}
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def config(self) -> Json:
        return {
            "disable_update_check": True,
            "bind_addr": HOST,
            "advertise": dict.fromkeys(self.ports, HOST),
            "ports": self.ports,
            "consul": {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False},
            "server": {"enabled": True, "bootstrap_expect": 1, "min_heartbeat_ttl": "24h"},
        }

    def http(self, path: str, body: Json | None = None) -> bytes:
        data = None if body is None else json.dumps(body).encode()
        return bytes(self.opener.open(f"http://{HOST}:{self.ports['http']}/v1/{path}", data).read())

    def is_ready(self) -> bool:
        try:
            return bool(json.loads(self.http("operator/keyring/keys")))
        except OSError:
            return False

    def rpc(self, method: str, arguments: Json) -> None:
        request = {"Region": "global", **arguments}
        with socket.create_connection((HOST, self.ports["rpc"])) as connection:
            connection.sendall(b"\x01" + msgpack.packb({"ServiceMethod": method, "Seq": 1}) + msgpack.packb(request))
            error = next(msgpack.Unpacker(connection.makefile("rb", buffering=0), raw=True))[b"Error"]
        if error:
            sys.exit(f"error: {method}: {error}")


def node(number: int) -> Json:
    volume = f"db-{number // NODES_PER_DATABASE}"
    return {
        "ID": str(uuid.uuid4()),
        "SecretID": str(uuid.uuid4()),
        "Name": f"node-{number:04}",
        "Datacenter": f"zone-{'abc'[number % 3]}",
        "NodePool": "default",
        "Status": "ready",
        "Attributes": {"kernel.name": "linux", "driver.docker": "1", "unique.hostname": f"node-{number}"},
        "Drivers": {"docker": {"Detected": True, "Healthy": True}},
        "HostVolumes": {} if number % NODES_PER_DATABASE else {volume: {"Name": volume, "Path": "/srv"}},
        "NodeResources": {
            "Cpu": {"CpuShares": 8000, "TotalCpuCores": 4},
            "Memory": {"MemoryMB": MEMORY_MB},
            "Disk": {"DiskMB": 100_000},
            "Networks": [{"Mode": "host"}],
        },
    }


def job(name: str, count: int, memory: int, **of_group: object) -> Json:
    task = {
        "Name": "main",
        "Driver": "docker",
        "Config": {"image": f"example/{name}:1"},
        "Env": {f"SETTING_{number}": uuid.uuid4().hex for number in range(20)},
        "Resources": {"CPU": 100 + memory // 8, "MemoryMB": memory},
    }
    group = {"Name": name, "Count": count, "Tasks": [task], "Update": {"MaxParallel": 0}, **of_group}
    return {"ID": name, "TaskGroups": [group]}


def jobs(nodes: int, full: int) -> list[Json]:
    """Returns a system job, pinned databases, and services of many sizes, of which some have constraints."""
    rng = random.Random(nodes)
    usual = MEMORY_MB * full // 100 // INSTANCES_PER_NODE
    made = [{**job("logs", 1, usual // 2, Update=None), "Type": "system"}]
    for number in range(nodes // NODES_PER_DATABASE):
        made.append(job(f"db-{number}", 1, 3 * usual, Volumes={"data": {"Type": "host", "Source": f"db-{number}"}}))

    left = nodes * (INSTANCES_PER_NODE - 1)
    while left > 0:
        count, options = rng.choice([1, 2, 3, 3, 4, 6, 12]), dict[str, object]()
        if count == 3 and rng.random() < 0.2:
            options["Constraints"] = [{"LTarget": "${node.datacenter}", "Operand": "distinct_property"}]
        elif rng.random() < 0.3:
            options["Constraints"] = [{"Operand": "distinct_hosts"}]
        made.append(job(f"service-{len(made)}", count, usual * rng.choice([1, 2, 4, 4, 9]) // 4, **options))
        left -= count
    return made


def fill(server: Server, count: int, full: int) -> None:
    nodes = {made["ID"]: made for made in map(node, range(count))}
    for made in nodes.values():
        server.rpc("Node.Register", {"Node": made})
    for made in jobs(count, full):
        server.http("jobs", {"Job": made})
    until(lambda: not json.loads(server.http("evaluations?status=pending&per_page=1")))

    running = defaultdict(list)
    for allocation in json.loads(server.http("allocations?task_states=false")):
        running[allocation["NodeID"]].append({"ID": allocation["ID"], "NodeID": allocation["NodeID"], "ClientStatus": "running"})
    for node_id, allocations in running.items():
        server.rpc("Node.UpdateAlloc", {"Alloc": allocations, "AuthToken": nodes[node_id]["SecretID"]})


def main() -> None:
    nomad, count, full, snapshot = sys.argv[1:]
    server = Server()
    with tempfile.TemporaryDirectory() as folder:
        config = Path(folder, "server.json")
        config.write_text(json.dumps(server.config()))
        with subprocess.Popen([nomad, "agent", f"-config={config}", f"-data-dir={folder}"], stdout=subprocess.DEVNULL) as agent:
            try:
                until(server.is_ready)
                fill(server, int(count), int(full))
                Path(snapshot).write_bytes(server.http("operator/snapshot"))
            finally:
                agent.kill()


main()
