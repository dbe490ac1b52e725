"""Waits for Nomad, through the API as the operator reaches it."""

import http.client
import json
import ssl
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from machine import Machine
from programs import Failure

WAIT_SECONDS = 120


class Cluster:
    def __init__(self, machines: list[Machine], outputs: dict[str, Any]) -> None:
        self.servers = [machine for machine in machines if machine.role == "server"]
        self.clients = [machine for machine in machines if machine.role == "client"]
        self.outputs = outputs
        if not self.servers:
            raise Failure("the configuration has no server: no user data contains `bootstrap_expect`")

    def environment(self) -> dict[str, str]:
        return {} if "nomad_addr" in self.outputs else {"NOMAD_ADDR": f"http://{self.servers[0].address}:4646"}

    def wait_for_leader(self) -> None:
        self.wait("status/leader", bool)

    def wait_for_agents(self) -> None:
        self.wait("operator/autopilot/health", lambda health: sum(s["Voter"] for s in health["Servers"]) == len(self.servers))
        self.wait("nodes", lambda nodes: [node["Status"] for node in nodes] == ["ready"] * len(self.clients))

    def wait(self, path: str, is_ready: Callable[[Any], bool]) -> None:
        deadline = time.monotonic() + WAIT_SECONDS
        while time.monotonic() < deadline:
            try:
                seen = self.call(path)
                if is_ready(seen):
                    return
            except (OSError, http.client.HTTPException) as error:
                seen = error
            time.sleep(0.25)
        lines = [f"the cluster was not up within {WAIT_SECONDS}s", f"  last seen at /v1/{path}: {seen}"]
        for machine in self.servers + self.clients:
            lines += [f"{machine.hostname}:", machine.run("journalctl", "-u", "nomad", "-n", "10")]
        raise Failure("\n".join(lines))

    def try_call(self, path: str, body: Any) -> Any:
        try:
            return self.call(path, body)
        except (OSError, http.client.HTTPException) as error:
            return {"error": str(error)}

    def call(self, path: str, body: Any = None) -> Any:
        token = Path(self.outputs.get("token_file", ""))
        connection = self.connect()
        headers = {"X-Nomad-Token": token.read_text()} if token.is_file() else {}
        connection.request("PUT" if body else "GET", f"/v1/{path}", body and json.dumps(body), headers)
        response = connection.getresponse()
        if response.status != 200:
            raise http.client.HTTPException(response.status, response.read())
        return json.loads(response.read() or "null")

    def connect(self) -> http.client.HTTPConnection:
        if "ca_file" not in self.outputs:
            return http.client.HTTPConnection(self.servers[0].address, 4646, timeout=10)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False  # The certificates name roles, not addresses.
        context.load_verify_locations(self.outputs["ca_file"])
        context.load_cert_chain(self.outputs["cert_file"], self.outputs["key_file"])
        return http.client.HTTPSConnection(self.servers[0].address, 4646, timeout=10, context=context)
