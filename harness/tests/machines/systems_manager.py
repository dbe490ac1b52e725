"""Runs the commands of Systems Manager on the machines."""

import subprocess
import uuid
from threading import Thread
from typing import Any

from machine import Machine

Json = dict[str, Any]


class Refused(Exception):
    """An error of the API. The argument is its code."""


class SystemsManager:
    def __init__(self, machines: dict[str, Machine]) -> None:
        self.machines = machines
        self.invocations: dict[tuple[str, str], Json] = {}
        self.actions = {
            "DescribeInstanceInformation": self.describe,
            "SendCommand": self.send,
            "GetCommandInvocation": self.invocation,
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
        if not self.online().issuperset(request["InstanceIds"]):
            raise Refused("InvalidInstanceId")
        command = str(uuid.uuid4())
        for id in request["InstanceIds"]:
            self.invocations[command, id] = {"Status": "InProgress", "ResponseCode": -1}
            Thread(target=self.execute, args=(command, id, request["Parameters"]), daemon=True).start()
        return {"Command": {"CommandId": command}}

    def execute(self, command: str, id: str, parameters: Json) -> None:
        seconds = parameters.get("executionTimeout", ["3600"])[0]
        script = "\n".join(parameters["commands"]) + "\n"
        words = ["docker", "exec", self.machines[id].container, "timeout", seconds, "sh", "-c", script]
        ended = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, errors="replace")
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
