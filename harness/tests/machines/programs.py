"""Finds and runs the programs of this host."""

import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent


class Failure(Exception):
    """The machines cannot be set up. The message says why."""


def run(*command: str | Path, **options: Any) -> str:
    """Runs a command that must succeed, and returns its output. The command does not outlive this process."""
    words = [str(word) for word in command]
    ended = subprocess.run(
        ["setpriv", "--pdeathsig", "KILL", *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, **options
    )
    if ended.returncode != 0:
        raise Failure(f"`{' '.join(words)}` ended with {ended.returncode}:\n{ended.stdout[-2000:]}{ended.stderr}")
    return ended.stdout.strip()


@dataclass(frozen=True)
class Installed:
    """What ci/machines.sh has installed."""

    image: str
    nomad: str
    terraform: str
    providers: str


def install() -> Installed:
    lines = run(HERE.parents[2] / "ci/machines.sh", "--paths").splitlines()
    return Installed(**dict(line.split("=", 1) for line in lines))
