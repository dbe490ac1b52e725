"""Runs this program again in new namespaces, which have no way to any other host, and end with it."""

import os
import signal
import subprocess
import sys
from pathlib import Path

from programs import Failure

GROUP_VARIABLE = "TEST_MACHINES_GROUP"
PREFIX = "test-machines-"


def enter() -> Path:
    """Returns only in the new namespaces, with the control group for the machines."""
    if GROUP_VARIABLE in os.environ:
        return Path(os.environ[GROUP_VARIABLE])
    hierarchy = unified_hierarchy()
    for old in hierarchy.glob(PREFIX + "*"):
        if not Path("/proc", old.name.removeprefix(PREFIX)).exists():
            remove(old)
    group = hierarchy / f"{PREFIX}{os.getpid()}"
    group.mkdir()
    unshare = ["setpriv", "--pdeathsig=KILL", "unshare", "--net", "--pid", "--mount", "--kill-child"]
    inner = subprocess.Popen([*unshare, sys.executable, "-B", *sys.argv], env=os.environ | {GROUP_VARIABLE: str(group)})
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        # `unshare` then waits until all processes of the namespace have ended.
        signal.signal(number, lambda *_: os.kill(first_child(inner.pid), signal.SIGKILL))
    code = inner.wait()
    remove(group)
    sys.exit(code)


def mount_own_processes() -> int:
    """Makes /proc show the new namespace. Returns the ID that this process has outside."""
    outer_id = int(os.readlink("/proc/self"))
    subprocess.run(["mount", "-t", "proc", "proc", "/proc"], check=True)
    return outer_id


def unified_hierarchy() -> Path:
    for _, path, kind, *_ in map(str.split, Path("/proc/mounts").read_text().splitlines()):
        if kind == "cgroup2":
            return Path(path)
    raise Failure("systemd needs control groups of version 2, and they are not mounted")


def remove(group: Path) -> None:
    subprocess.run(["find", group, "-depth", "-type", "d", "-delete"])


def first_child(process: int) -> int:
    return int(Path(f"/proc/{process}/task/{process}/children").read_text().split()[0])
