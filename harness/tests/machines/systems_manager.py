"""Runs the commands of Systems Manager on the machines."""

import uuid
from threading import Thread
from typing import Any

from machine import Machine
from trouble import trouble

Json = dict[str, Any]


class Refused(Exception):
    """An error of the API. The argument is its code."""


class SystemsManager:
    def __init__(self, machines: dict[str, Machine]) -> None:
        self.machines = machines
        self.invocations: dict[tuple[str, str], Json] = {}
        self.held: list[tuple[str, str, Json]] = []
        self.actions = {
            "DescribeInstanceInformation": self.describe,
            "SendCommand": self.send,
            "GetCommandInvocation": self.invocation,
            "CancelCommand": lambda _: {},
        }

    def online(self) -> set[str]:
        machines = self.machines.items()
        return {id for id, machine in machines if machine.has_systems_manager and machine.instance.is_running()}

    def describe(self, request: Json) -> Json:
        ids = self.online()
        for condition in request.get("Filters", []):
            if condition["Key"] != "InstanceIds":
                raise Refused("InvalidFilterKey")
            ids &= set(condition["Values"])
        return {"InstanceInformationList": [{"InstanceId": id, "PingStatus": "Online"} for id in sorted(ids)]}

    def send(self, request: Json) -> Json:
        if request["DocumentName"] != "AWS-RunShellScript":
            raise Refused("InvalidDocument")
        if len(request["InstanceIds"]) > 50:
            raise Refused("ValidationException")
        if not self.online().issuperset(request["InstanceIds"]):
            raise Refused("InvalidInstanceId")
        command = str(uuid.uuid4())
        for id in request["InstanceIds"]:
            self.invocations[command, id] = {"Status": "InProgress", "ResponseCode": -1}
            if trouble.held_commands and trouble.held_commands in "".join(request["Parameters"]["commands"]):
                self.invocations[command, id]["Status"] = "Delayed"
                self.held.append((command, id, request["Parameters"]))
                continue
            Thread(target=self.execute, args=(command, id, request["Parameters"]), daemon=True).start()
        return {"Command": {"CommandId": command}}

    def deliver_held(self) -> list[Json]:
        """Runs even the commands that were cancelled, because AWS does not promise that cancelling works."""
        trouble.held_commands = None
        for held in self.held:
            self.execute(*held)
        return [self.invocations[command, id] for command, id, _ in self.held]

    def execute(self, command: str, id: str, parameters: Json) -> None:
        seconds = parameters.get("executionTimeout", ["3600"])[0]
        script = "\n".join(parameters["commands"]) + "\n"
        ended = self.machines[id].run_script(script, seconds)
        self.invocations[command, id] = {
            "Status": {0: "Success", 124: "TimedOut"}.get(ended.returncode, "Failed"),
            "ResponseCode": ended.returncode,
            "StandardOutputContent": ended.stdout[:24000],
            "StandardErrorContent": ended.stderr[:8000],
        }

    def invocation(self, request: Json) -> Json:
        key = request["CommandId"], request["InstanceId"]
        if key not in self.invocations:
            raise Refused("InvocationDoesNotExist")
        return self.invocations[key]
