"""The container of one instance."""

import json
from pathlib import Path

from moto.ec2.models.instances import Instance

import account
import docker
import firewall
from programs import HERE, Failure, Installed, run


class Machine:
    def __init__(self, instance: Instance, private: docker.Network, public: docker.Network, work: Path) -> None:
        self.instance = instance
        self.private = private
        self.public = public
        self.hostname = "ip-" + instance.private_ip.replace(".", "-")
        self.container = f"{docker.PREFIX}-{self.hostname}"
        self.folder = work / "instances" / instance.id
        self.user_data = account.user_data(instance)
        self.role = "server" if "bootstrap_expect" in self.user_data else "client"
        self.user = "ec2-user" if account.is_amazon_linux(instance) else "ubuntu"
        self.has_systems_manager = account.allows_systems_manager(instance)

    @property
    def address(self) -> str:
        """The address at which the operator reaches it."""
        return self.instance.public_ip or self.instance.private_ip

    def launch(self, installed: Installed) -> None:
        """Creates the container, and returns when the user data has ended."""
        self.write_instance_data()
        options = [
            f"--name={self.container}",
            f"--label={docker.LABEL}={docker.OWNER}",
            f"--hostname={self.hostname}",
            f"--network={self.private.name}",
            f"--ip={self.instance.private_ip}",
            "--dns=127.0.0.1",
            "--pull=never",
            "--cap-add=NET_ADMIN",
            "--sysctl=net.ipv4.conf.all.rp_filter=2",
            "--tmpfs=/run:mode=755",
            "--volume=/opt",  # Raft is slow on a layered file system.
            f"--volume={HERE / 'guest'}:/machine/guest:ro",
            f"--volume={self.folder}:/machine/instance:ro",
            f"--volume={installed.nomad}:/machine/nomad:ro",
        ]
        boot = ["tini", "--", "/machine/guest/boot.sh", self.user, self.private.host]
        run("docker", "create", *options, installed.image, *boot)
        self.start()
        self.run("/machine/guest/run-user-data.sh")

    def write_instance_data(self) -> None:
        self.folder.mkdir(parents=True)
        (self.folder / "user-data").write_text(self.user_data)
        (self.folder / "parameters.json").write_text(json.dumps(account.parameters(self.instance.region_name)))
        (self.folder / "firewall.nft").write_text(firewall.rules(self.instance, self.private, self.public))
        if self.instance.key_name:
            (self.folder / "authorized_keys").write_text(account.public_key(self.instance))
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", self.folder / "host_key")

    def start(self) -> None:
        if self.instance.public_ip:
            run("docker", "network", "connect", f"--ip={self.instance.public_ip}", self.public.name, self.container)
        run("docker", "start", self.container)
        try:
            self.run("timeout", "60", "sh", "-c", "until [ -e /run/systemd/booted ]; do sleep 0.1; done")
        except Failure as error:
            raise Failure(f"{self.hostname} did not boot:\n{run('docker', 'logs', self.container)}") from error

    def stop(self) -> None:
        run("docker", "stop", "-t", "100", self.container)
        if self.public.name in json.loads(run("docker", "inspect", self.container))[0]["NetworkSettings"]["Networks"]:
            run("docker", "network", "disconnect", self.public.name, self.container)

    def run(self, *command: str) -> str:
        return run("docker", "exec", self.container, *command)

    def describe(self) -> dict[str, str | None]:
        return {
            "instance_id": self.instance.id,
            "container": self.container,
            "role": self.role,
            "hostname": self.hostname,
            "address": self.address,
            "private_ip": self.instance.private_ip,
            "public_ip": self.instance.public_ip,
        }
