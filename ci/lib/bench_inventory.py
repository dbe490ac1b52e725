"""The mock and the measurements of ci/bench-inventory.sh. The first three nodes are also the servers."""

import asyncio
import contextlib
import functools
import json
import os
import socket
import ssl
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

HOST = "127.0.0.1"
SERVERS = 3
Json = dict[str, Any]


class Cluster:
    def __init__(self, responses: Json) -> None:
        self.responses = responses
        self.ports: list[int] = []

    def meta(self, number: int) -> Json:
        return {"rack": f"rack-{number % 20}", "serial": f"serial-{number}"}

    def member(self, number: int) -> Json:
        return {"Name": f"box-{number}.global", "Addr": HOST, "Status": "alive", "Tags": {"id": f"server-{number}"}}

    def node(self, number: int) -> Json:
        node = self.responses["node"]
        return {
            **node,
            "ID": f"id-{number}",
            "Name": f"box-{number}",
            "HTTPAddr": f"{HOST}:{self.ports[number]}",
            "Attributes": {**node["Attributes"], "unique.network.ip-address": HOST},
            "Meta": {**node["Meta"], **self.meta(number)},
        }

    def stub(self, number: int) -> Json:
        return {key: value for key, value in self.node(number).items() if key not in ("Attributes", "NodeResources")}

    def agent(self, number: int) -> Json:
        config = self.responses["agent"]
        return {
            "config": {
                **config,
                "TLSConfig": {**config["TLSConfig"], "EnableHTTP": True},
                "Server": {**config["Server"], "Enabled": number < SERVERS},
                "Client": {**config["Client"], "Enabled": True, "Meta": self.meta(number)},
            },
            "member": self.member(number),
            "stats": {"client": {"node_id": f"id-{number}"}},
        }

    def get(self, number: int, path: str) -> object:
        if path == "agent/self":
            return self.agent(number)
        if path == "nodes":
            return [self.stub(node) for node in range(len(self.ports))]
        if path.startswith("node/id-"):
            return self.node(int(path.removeprefix("node/id-")))
        return {
            "status/peers": [f"{HOST}:4647"],
            "agent/members": {"ServerRegion": "global", "Members": [self.member(server) for server in range(SERVERS)]},
            "operator/scheduler/configuration": {"SchedulerConfig": self.responses["scheduler"]},
            "operator/autopilot/configuration": self.responses["autopilot"],
            "namespaces": self.responses["namespace"],
            "node/pools": self.responses["node_pool"],
        }.get(path)

    async def serve(self, number: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError, OSError):
            while True:
                target = (await reader.readuntil(b"\r\n\r\n")).decode().split()[1]
                content = self.get(number, target.split("?")[0].removeprefix("/v1/"))
                status, body = "404 Not Found" if content is None else "200 OK", json.dumps(content)
                writer.write(f"HTTP/1.1 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    async def listen(self, nodes: int) -> None:
        server, client = tls("server"), tls("client")
        for number in range(nodes):
            context = server if number < SERVERS else client
            listener = await asyncio.start_server(functools.partial(self.serve, number), HOST, 0, ssl=context)
            self.ports.append(listener.sockets[0].getsockname()[1])


def tls(role: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"pki/{role}s/global-{role}-nomad.pem", f"pki/{role}s/global-{role}-nomad-key.pem")
    context.load_verify_locations("pki/ca/nomad-agent-ca.pem")
    context.verify_mode = ssl.CERT_REQUIRED
    return context


def run(command: list[str], port: int) -> tuple[int, float, float]:
    """Returns the exit code, the seconds, and the peak memory in MiB. Linux reports at least that of this process."""
    variables = {
        "HOME": str(Path.cwd()),
        "NOMAD_ADDR": f"https://{HOST}:{port}",
        "NOMAD_TLS_SERVER_NAME": "server.global.nomad",
        "NOMAD_CACERT": "pki/ca/nomad-agent-ca.pem",
        "NOMAD_CLIENT_CERT": "pki/cli/global-cli-nomad.pem",
        "NOMAD_CLIENT_KEY": "pki/cli/global-cli-nomad-key.pem",
        "NOMAD_TOKEN": "token-of-the-benchmark",
    }
    start = time.monotonic()
    with Path("output").open("w") as output, subprocess.Popen(command, env=variables, stdout=output) as process:
        _, status, usage = os.wait4(process.pid, 0)
    return os.waitstatus_to_exitcode(status), time.monotonic() - start, usage.ru_maxrss / 1024


async def measure(cluster: Cluster, words: str, expected_code: int, seconds_max: float) -> bool:
    code, seconds, memory = await asyncio.to_thread(run, [sys.argv[1], *words.split()], cluster.ports[0])
    scale = max(1, len(cluster.ports) / 1000)
    seconds_max, memory_max = seconds_max * scale, 300 * scale
    is_good = code == expected_code and seconds <= seconds_max and memory <= memory_max
    print(f"{'ok' if is_good else 'FAILED'}: {words}")
    print(f"  {seconds:.1f} of {seconds_max:.0f} s, {memory:.0f} of {memory_max:.0f} MiB, exit code {code}")
    print(" ", Path("output").read_text().partition("\n")[0], flush=True)
    return is_good


async def main() -> int:
    cluster, nodes = Cluster(json.loads(Path(sys.argv[2]).read_text())), int(sys.argv[3])
    await cluster.listen(nodes)
    results = [
        await measure(cluster, "inventory --target nomad --report first", 0, 15),
        await measure(cluster, "inventory --target nomad --report second", 0, 15),
        await measure(cluster, "compare first second", 0, 2),
    ]
    # A listener whose backlog is full drops packets, as a security group does.
    with socket.create_server((HOST, 0), backlog=0) as full, socket.create_connection(full.getsockname()):
        cluster.ports[SERVERS:] = [full.getsockname()[1]] * (nodes - SERVERS)
        results.append(await measure(cluster, "inventory --target nomad --report unreachable", 31, 35))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
