"""Replaces systemd: starts the enabled services, answers calls, and stops the services on SIGTERM."""

import json
import signal
import subprocess
import sys
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingUnixStreamServer
from threading import Timer

from service import WANTS, Refused, Service, changed, unit_files

ACTIONS = {
    "start": Service.start,
    "stop": Service.stop,
    "restart": Service.restart,
    "enable": Service.enable,
    "disable": Service.disable,
    "reset-failed": Service.reset_failed,
}
services: dict[str, Service] = {}
timers: dict[str, Timer] = {}


def find(name: str, code_if_missing: int = 5) -> Service:
    name = name if "." in name else name + ".service"
    if name not in services:
        if not unit_files(name):
            raise Refused(code_if_missing, f"Unit {name} not found.")
        services[name] = Service(name)
    return services[name]


def start_timer(name: str, delay: str, command: list[str]) -> None:
    def fire() -> None:
        with changed:
            timers.pop(name, None)
        subprocess.run(command)

    if name in timers:
        raise Refused(1, f"Unit {name} already exists.")
    timers[name] = Timer(int(delay[:-1]) * {"s": 1, "m": 60}[delay[-1]], fire)
    timers[name].start()


def execute(words: list[str]) -> tuple[int, str]:
    """Returns the exit code and the output of a call."""
    match words:
        case ["systemctl", "daemon-reload"]:
            for service in services.values():
                service.load()
        case ["systemctl", "stop", name] if name in timers:
            timers.pop(name).cancel()
        case ["systemctl", "enable", "--now", name]:
            find(name).enable()
            find(name).start()
        case ["systemctl", action, *names] if action in ACTIONS and names:
            for name in names:
                ACTIONS[action](find(name))
        case ["systemctl", "kill", "--signal", signal_name, "--kill-who", "main", name]:
            find(name, 1).kill(signal_name)
        case ["systemctl", "is-active", name]:
            state = "active" if name in timers else find(name, 4).state
            return (0 if state == "active" else 3), state + "\n"
        case ["systemctl", "is-enabled", name]:
            return (0, "enabled\n") if find(name, 4).is_enabled() else (1, "disabled\n")
        case ["systemctl", "cat", name]:
            return 0, "\n".join(f"# {file}\n{file.read_text()}" for file in unit_files(find(name, 1).name))
        case ["systemd-run", "--unit", name, "--on-active", delay, *command] if command[0].startswith("/"):
            start_timer(name + ".timer", delay, command)
        case ["journalctl", "-u", name, "-n", count] | ["journalctl", "-u", name, "-n", count, "-o", "cat"]:
            lines = find(name).log.read_text(errors="replace").splitlines(keepends=True)
            return 0, "".join(lines[-int(count) :])
        case _:
            raise Refused(64, f"The test machine does not know this call: {' '.join(words)}")
    return 0, ""


class Call(StreamRequestHandler):
    def handle(self) -> None:
        arguments = json.loads(self.rfile.readline())
        words = []
        for argument in arguments:
            if argument not in ("--quiet", "--no-pager"):
                words += argument.split("=", 1) if argument.startswith("--") else [argument]
        try:
            with changed:
                code, output = execute(words)
            answer = [code, "" if "--quiet" in arguments else output, ""]
        except Refused as refusal:
            answer = [refusal.args[0], "", refusal.args[1] + "\n"]
        self.wfile.write(json.dumps(answer).encode())


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    Path("/run/systemd/system").mkdir(parents=True)
    server = ThreadingUnixStreamServer("/run/systemd/private", Call)
    server.daemon_threads = True
    try:
        with changed:
            for link in WANTS.glob("*.service"):
                find(link.name).start()
        Path("/run/systemd/booted").touch()
        server.serve_forever()
    finally:
        with changed:
            for service in list(services.values()):
                service.stop()


main()
