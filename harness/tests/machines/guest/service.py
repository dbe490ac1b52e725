"""Runs a service as its unit says."""

import os
import pwd
import shlex
import signal
import subprocess
from contextlib import suppress
from pathlib import Path
from threading import Condition, Thread

FOLDERS = [Path(prefix, "systemd/system") for prefix in ("/etc", "/run", "/usr/lib")]
WANTS = FOLDERS[0] / "multi-user.target.wants"
CLEAN_ENDS = (0, -signal.SIGHUP, -signal.SIGINT, -signal.SIGTERM, -signal.SIGPIPE)
# The known keys of [Service], with their known values. Limits are accepted, but have no effect.
ANY_VALUE = "ExecStart ExecReload User Group KillSignal RestartSec LimitNOFILE LimitNPROC TasksMax OOMScoreAdjust"
CHOICES = {"Restart": ("no", "on-failure", "always"), "KillMode": ("process", "control-group"), "Type": ("simple",)}

# Protects the state of all services.
changed = Condition()


class Refused(Exception):
    """A call fails. The arguments are the exit code and the message."""


def unit_files(name: str) -> list[Path]:
    """Returns the unit and its drop-ins, in the order in which they apply."""
    units = [folder / name for folder in FOLDERS if (folder / name).exists()]
    drop_ins = {file.name: file for folder in reversed(FOLDERS) for file in folder.glob(f"{name}.d/*.conf")}
    return [units[0], *(drop_ins[key] for key in sorted(drop_ins))] if units else []


def parse_signal(name: str) -> signal.Signals:
    return signal.Signals["SIG" + name.removeprefix("SIG")]


class Service:
    def __init__(self, name: str) -> None:
        self.name = name
        self.state = "inactive"
        self.process: subprocess.Popen[bytes] | None = None
        self.log = Path("/var/log", name + ".log")
        self.log.touch()
        self.load()

    def load(self) -> None:
        settings = {"User": "root", "Restart": "no", "RestartSec": "0.1", "KillSignal": "TERM"}
        for file in unit_files(self.name):
            section = ""
            for line in map(str.strip, file.read_text().splitlines()):
                if line.startswith("["):
                    section = line
                elif section == "[Service]" and line and not line.startswith("#"):
                    key, _, value = line.partition("=")
                    if key not in ANY_VALUE.split() and value not in CHOICES.get(key, ()):
                        raise Refused(64, f"The test machine does not know `{line}` in {file}.")
                    settings[key] = value
        self.settings = settings

    def start(self) -> None:
        changed.wait_for(lambda: self.state != "deactivating")
        if self.process:
            return
        user = pwd.getpwnam(self.settings["User"])
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                shlex.split(self.settings["ExecStart"]),
                env={"PATH": os.environ["PATH"], "HOME": user.pw_dir, "USER": user.pw_name},
                user=user.pw_uid,
                group=self.settings.get("Group", user.pw_gid),
                extra_groups=[],
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.enter("active")
        Thread(target=self.watch, args=(self.process,), daemon=True).start()

    def watch(self, process: subprocess.Popen[bytes]) -> None:
        failed = process.wait() not in CLEAN_ENDS
        with changed:
            self.process = None
            if self.settings.get("KillMode") != "process":
                subprocess.run(["pkill", "-KILL", "--session", str(process.pid)])
            restart = self.settings["Restart"]
            if self.state == "active" and (restart == "always" or restart == "on-failure" and failed):
                self.enter("activating")
                seconds = float(self.settings["RestartSec"].removesuffix("s"))
                if not changed.wait_for(lambda: self.state != "activating", seconds):
                    self.start()
            else:
                self.enter("failed" if failed else "inactive")

    def stop(self) -> None:
        process = self.process
        if process:
            self.enter("deactivating")
            process.send_signal(parse_signal(self.settings["KillSignal"]))
            process.send_signal(signal.SIGCONT)
            if not changed.wait_for(lambda: self.process is not process, 90):
                process.kill()
                changed.wait_for(lambda: self.process is not process)
        elif self.state == "activating":
            self.enter("inactive")

    def restart(self) -> None:
        self.stop()
        self.start()

    def kill(self, signal_name: str) -> None:
        if not self.process:
            raise Refused(1, f"Failed to kill unit {self.name}: No main process to kill")
        self.process.send_signal(parse_signal(signal_name))

    def reset_failed(self) -> None:
        if self.state == "failed":
            self.enter("inactive")

    def is_enabled(self) -> bool:
        return (WANTS / self.name).exists()

    def enable(self) -> None:
        WANTS.mkdir(exist_ok=True)
        with suppress(FileExistsError):
            (WANTS / self.name).symlink_to(unit_files(self.name)[0])

    def disable(self) -> None:
        (WANTS / self.name).unlink(missing_ok=True)

    def enter(self, state: str) -> None:
        self.state = state
        changed.notify_all()
