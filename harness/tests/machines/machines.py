"""Applies a Terraform configuration to moto, and runs its instances as containers until standard input closes."""

import sys

sys.dont_write_bytecode = True

import argparse
import json
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Thread

import account
import docker
import power
import ssh
from cluster import Cluster
from endpoint import Endpoint
from machine import Machine
from programs import Failure, Installed, install
from systems_manager import SystemsManager
from terraform import Terraform

STARTED = time.monotonic()
SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("configuration", type=Path, help="the folder of the configuration")
    parser.add_argument("work", type=Path, help="a new or empty folder for the state and the other results")
    parser.add_argument("-var", action="append", default=[], metavar="NAME=VALUE", help="as for Terraform")
    parser.add_argument("--rehearse", type=os.path.abspath, help="the command, if it must create certificates")
    parser.add_argument("--new-addresses", action="store_true", help="change a public address at each start")
    return parser.parse_args()


def progress(message: str) -> None:
    print(f"{time.monotonic() - STARTED:3.0f}s {message}", file=sys.stderr)


def launch(installed: Installed, public: docker.Network, work: Path) -> list[Machine]:
    instances = account.instances()
    cidrs = {instance.ec2_backend.get_vpc(instance.vpc_id).cidr_block for instance in instances}
    if len(cidrs) != 1:
        raise Failure(f"expected instances in one VPC, but found them in {len(cidrs)}")
    private = docker.create_network("private", cidrs.pop())
    machines = [Machine(instance, private, public, work) for instance in instances]
    machines.sort(key=lambda machine: (machine.role != "server", account.tags(machine.instance).get("Name", "")))
    with ThreadPoolExecutor(len(machines)) as pool:
        # A client that finds no server waits 30 seconds by default.
        for role in ("server", "client"):
            for boot in [pool.submit(machine.launch, installed) for machine in machines if machine.role == role]:
                boot.result()
    return machines


def bring_up(arguments: argparse.Namespace) -> None:
    work = arguments.work.resolve()
    installed = install()
    docker.remove_own_and_abandoned()
    public = docker.create_public_network()
    account.use_public_network(public, arguments.new_addresses)
    account.correct_launches()
    account.know_every_image()
    by_id: dict[str, Machine] = {}
    endpoint = Endpoint(SystemsManager(by_id), public.host)
    ssh.create_key(work)

    terraform = Terraform(arguments.configuration, work, installed, endpoint)
    bootstrap_acl = terraform.folder / "scripts/bootstrap-acl.sh"
    if bootstrap_acl.exists():  # This is our terraform/, so follow its README.
        options = ["--dir=pki", "--tfvars=terraform.tfvars", f"--operator-cidr={public.host}/32"]
        terraform.run(arguments.rehearse or "rehearse", "pki", "create", *options)
    progress("applying the configuration")
    terraform.apply(arguments.var)

    progress("starting the machines")
    machines = launch(installed, public, work)
    by_id.update({machine.instance.id: machine for machine in machines})
    power.connect(by_id)

    progress("waiting for Nomad")
    cluster = Cluster(machines, terraform.outputs())
    cluster.wait_for_leader()
    if bootstrap_acl.exists():
        terraform.run(bootstrap_acl)
    cluster.wait_for_agents()

    ssh.write_config(work, machines, terraform.private_keys())
    variables = endpoint.environment() | cluster.environment()
    (work / "env").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
    (work / "machines.json").write_text(json.dumps([machine.describe() for machine in machines], indent=2))
    endpoint.log = work / "calls.jsonl"
    endpoint.log.touch()
    progress("the cluster is up")


def ignore_signals() -> None:
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def end(*_: object) -> None:
    ignore_signals()
    sys.exit(0)


def end_when_input_closes() -> None:
    while os.read(0, 4096):
        pass
    os.kill(os.getpid(), signal.SIGTERM)


def main() -> None:
    arguments = parse_arguments()
    os.umask(0o077)
    for number in SIGNALS:
        signal.signal(number, end)
    try:
        Thread(target=end_when_input_closes, daemon=True).start()
        bring_up(arguments)
        print("ready", flush=True)
        while True:
            time.sleep(0.5)  # `signal.pause` would miss a signal that another thread receives.
    except (Failure, OSError) as error:
        sys.exit(f"error: {error}")
    finally:
        ignore_signals()
        docker.remove_own_and_abandoned()


if __name__ == "__main__":
    main()
