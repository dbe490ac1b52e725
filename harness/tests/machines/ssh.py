"""The operator's keys and configuration for `ssh`."""

from pathlib import Path

from machine import Machine
from programs import run

OWN_KEY = "home/.ssh/id_ed25519"


def create_key(work: Path) -> None:
    (work / OWN_KEY).parent.mkdir(parents=True)
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "operator", "-f", work / OWN_KEY)


def write_config(work: Path, machines: list[Machine], keys_in_state: list[str]) -> None:
    lines = [
        f"User {machines[0].user}",
        f'UserKnownHostsFile "{work}/known_hosts"',
        "GlobalKnownHostsFile /dev/null",
        "IdentitiesOnly yes",
        "IdentityAgent none",
        f'IdentityFile "{work / OWN_KEY}"',
    ]
    for number, key in enumerate(keys_in_state):
        file = work / f"home/.ssh/terraform-{number}"
        file.write_text(key)
        lines.append(f'IdentityFile "{file}"')
    (work / "ssh_config").write_text("\n".join(lines) + "\n")
    with (work / "known_hosts").open("w") as known_hosts:
        for machine in machines:
            if machine.instance.key_name:
                print(machine.address, (machine.folder / "host_key.pub").read_text().strip(), file=known_hosts)
