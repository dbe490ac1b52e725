"""The account, its machines and their cluster, and what a test may do to them."""

import json
import sys
import time
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import account
import isolation
import power
import ssh
from cluster import Cluster
from endpoint import Endpoint
from machine import Machine
from network import Network
from programs import Failure, Installed, install, run
from systems_manager import SystemsManager
from terraform import Terraform
from trouble import trouble

STARTED = time.monotonic()


def progress(message: str) -> None:
    print(f"{time.monotonic() - STARTED:3.0f}s {message}", file=sys.stderr)


def create(public: Network, disks: Path, group: Path) -> list[Machine]:
    instances = account.instances()
    cidrs = {instance.ec2_backend.get_vpc(instance.vpc_id).cidr_block for instance in instances}
    if len(cidrs) != 1:
        raise Failure(f"expected instances in one VPC, but found them in {len(cidrs)}")
    private = Network("private", cidrs.pop())
    disks.mkdir()
    run("mount", "-t", "tmpfs", "none", disks)
    machines = [Machine(instance, private, public, disks, group) for instance in instances]
    machines.sort(key=lambda machine: (machine.role != "server", account.tags(machine.instance).get("Name", "")))
    return machines


def launch(machines: list[Machine], installed: Installed) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda machine: machine.launch(installed), machines))


class Staging:
    def __init__(self, arguments: Namespace, group: Path) -> None:
        work = arguments.work.resolve()
        outer_id = isolation.mount_own_processes()
        installed = install()
        run("ip", "link", "set", "lo", "up")
        public = Network("public", "198.18.0.0/24")
        account.use_public_network(public, arguments.new_addresses)
        account.correct_launches()
        account.know_every_image()
        by_id: dict[str, Machine] = {}
        self.systems_manager = SystemsManager(by_id)
        endpoint = Endpoint(self.systems_manager, public.host)
        ssh.create_key(work)

        terraform = Terraform(arguments.configuration, work, installed, endpoint)
        bootstrap_acl = terraform.folder / "scripts/bootstrap-acl.sh"
        if bootstrap_acl.exists():  # This is our terraform/, so follow its README.
            options = ["--dir=pki", "--tfvars=terraform.tfvars", f"--operator-cidr={public.host}/32"]
            terraform.run(arguments.rehearse or "rehearse", "pki", "create", *options)
        progress("applying the configuration")
        terraform.apply(arguments.var)

        progress("starting the machines")
        self.machines = create(public, work / "disks", group)
        by_id.update({machine.instance.id: machine for machine in self.machines})
        power.connect(by_id)

        self.cluster = Cluster(self.machines, terraform.outputs())
        launch(self.cluster.servers, installed)
        self.cluster.wait_for_leader()  # A client that finds no server waits 30 seconds by default.
        launch(self.cluster.clients, installed)
        if bootstrap_acl.exists():
            terraform.run(bootstrap_acl)
        self.cluster.wait_for_agents()

        ssh.write_config(work, self.machines, terraform.private_keys())
        variables = endpoint.environment() | self.cluster.environment()
        (work / "env").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
        (work / "network").symlink_to(f"/proc/{outer_id}/ns/net")
        endpoint.log = work / "calls.jsonl"
        endpoint.log.touch()
        progress("the cluster is up")

    def answer(self, line: str) -> str:
        """Carries out a request of the test. README.md lists them."""
        match json.loads(line):
            case {"on": numbers, "script": script}:
                result = [self.machines[number].run_script(script).stdout.strip() for number in numbers]
            case {"nomad": path, **more}:
                result = self.cluster.try_call(path, more.get("body"))
            case {"trouble": name, "value": value}:
                result = setattr(trouble, name, value)
            case "deliver":
                result = self.systems_manager.deliver_held()
            case _:
                raise Failure(f"unknown request: {line}")
        return json.dumps(result)
