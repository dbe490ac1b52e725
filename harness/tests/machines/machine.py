"""One instance: its own disk, namespaces and systemd."""

import json
import os
import shutil
import signal
import subprocess
import uuid
from pathlib import Path

from moto.ec2.models.instances import Instance

import account
import firewall
from isolation import first_child
from network import Network
from programs import HERE, Failure, Installed, run

PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"


class Machine:
    def __init__(self, instance: Instance, private: Network, public: Network, disks: Path, group: Path) -> None:
        self.instance = instance
        self.private = private
        self.public = public
        self.group = group
        self.hostname = "ip-" + instance.private_ip.replace(".", "-")
        self.root = disks / instance.id / "root"
        self.folder = self.root / "machine/instance"
        self.user_data = account.user_data(instance)
        self.role = "server" if "bootstrap_expect" in self.user_data else "client"
        self.user = "ec2-user" if account.is_amazon_linux(instance) else "ubuntu"
        self.has_systems_manager = account.allows_systems_manager(instance)

    @property
    def address(self) -> str:
        """The address at which the operator reaches it."""
        return self.instance.public_ip or self.instance.private_ip

    def launch(self, installed: Installed) -> None:
        """Creates the machine, and returns when the user data has ended."""
        changes, scratch = self.root.with_name("changes"), self.root.with_name("scratch")
        run("install", "-d", self.root, changes, scratch, changes / "machine")
        layers = f"lowerdir={installed.image},upperdir={changes},workdir={scratch}"
        run("mount", "-t", "overlay", "-o", layers, "overlay", self.root)
        shutil.copytree(HERE / "guest", self.root / "machine/guest")
        (self.root / "machine/nomad").touch()
        run("mount", "--bind", "-o", "ro", installed.nomad, self.root / "machine/nomad")
        self.write_instance_data()
        self.start()
        self.run("/machine/guest/run-user-data.sh")

    def write_instance_data(self) -> None:
        self.folder.mkdir()
        (self.folder / "user-data").write_text(self.user_data)
        (self.folder / "parameters.json").write_text(json.dumps(account.parameters(self.instance.region_name)))
        (self.folder / "firewall.nft").write_text(firewall.rules(self.instance, self.private, self.public))
        if self.instance.key_name:
            (self.folder / "authorized_keys").write_text(account.public_key(self.instance))
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", self.folder / "host_key")

    def start(self) -> None:
        group = self.group / uuid.uuid4().hex
        group.mkdir()
        group.chmod(0o755)
        in_group = ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', group]
        unshare = ["unshare", "--net", "--pid", "--mount", "--uts", "--ipc", "--cgroup", "--fork", "env", "-i", PATH]
        boot = [HERE / "guest/boot.sh", self.root, self.hostname, self.user, self.private.host]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        self.process = subprocess.Popen([*in_group, *unshare, *boot], **pipes, text=True, start_new_session=True)
        self.wait_for_line("waiting for the network")
        self.init = first_child(self.process.pid)
        self.private.connect(self.init, "eth0", self.instance.private_ip)
        if self.instance.public_ip:
            self.public.connect(self.init, "eth1", self.instance.public_ip)
        self.process.stdin.close()
        self.wait_for_line("starting systemd")
        self.run("timeout", "60", "sh", "-c", "until systemctl is-active multi-user.target; do sleep 0.1; done")

    def wait_for_line(self, wanted: str) -> None:
        printed = ""
        for line in self.process.stdout:
            if line.strip() == wanted:
                return
            printed += line
        raise Failure(f"{self.hostname} did not boot:\n{printed}")

    def stop(self) -> None:
        self.run("systemctl", "stop", "nomad")
        os.kill(self.init, signal.SIGKILL)
        self.process.wait()

    def command(self, *words: str) -> list[str]:
        """Returns a command line that runs these words as root on the machine."""
        return ["nsenter", f"--target={self.init}", "--all", "env", "-i", PATH, *words]

    def run(self, *words: str) -> str:
        return run(*self.command(*words))

    def run_script(self, script: str, seconds: str = "120") -> subprocess.CompletedProcess[str]:
        words = self.command("timeout", seconds, "sh", "-c", script)
        return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, errors="replace", umask=0o022)
