"""Reads what Terraform has created in moto, and corrects moto where it differs from EC2."""

import base64
import gzip
import json
import re
from fnmatch import fnmatch
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID
from moto.ec2.models import ec2_backends
from moto.ec2.models.amis import Ami, AmiBackend
from moto.ec2.models.elastic_network_interfaces import NetworkInterface
from moto.ec2.models.instances import Instance
from moto.iam.models import iam_backends
from moto.ssm.models import ssm_backends

from network import Network


def use_public_network(network: Network, new_addresses: bool) -> None:
    """moto would invent public addresses, and these belong to strangers."""
    free = iter([str(address) for address in network.addresses.hosts()][9:])
    assigned: dict[str, str] = {}

    def assign(interface: NetworkInterface) -> None:
        if interface.public_ip or str(interface.public_ip_auto_assign).lower() != "true":
            return
        if new_addresses or interface.id not in assigned:
            assigned[interface.id] = next(free)
        interface.public_ip = assigned[interface.id]

    NetworkInterface.check_auto_public_ip = assign
    Instance.public_dns = property(lambda instance: instance.public_ip or "")


def correct_launches() -> None:
    """moto ignores the default subnet, most of a launch template, and the security groups of an interface."""
    create = Instance.__init__

    def launch(instance: Instance, ec2: Any, image: str, user_data: str, groups: list[Any], **options: Any) -> None:
        interfaces = options.get("nics", [])
        group_ids = [id for interface in interfaces for id in interface.get("SecurityGroupId", [])]
        if options.get("launch_template"):
            template = ec2._get_template_from_args(options["launch_template"]).data
            group_ids += template.get("SecurityGroupId", [])
            options["key_name"] = options.get("key_name") or template.get("KeyName")
            profile = template.get("IamInstanceProfile", {})
            options.setdefault("iam_instance_profile_name", profile.get("Name") or profile.get("Arn"))
        if not options.get("subnet_id") and not interfaces:
            options["subnet_id"] = ec2.get_default_subnets()[options.get("placement") or f"{ec2.region_name}a"].id
            options["associate_public_ip"] = True
        options["region_name"] = ec2.region_name
        groups = groups + [ec2.get_security_group_from_id(id) for id in group_ids]
        create(instance, ec2, image, user_data, groups, **options)
        instance.profile_name = (options.get("iam_instance_profile_name") or "").rpartition("/")[2]

    Instance.__init__ = launch


def know_every_image() -> None:
    """The provider looks up the root device of an image, and moto knows only a few images."""
    describe = AmiBackend.describe_images

    def describe_images(ec2: AmiBackend, ami_ids: list[str] | None = None, **options: Any) -> list[Ami]:
        for id in set(ami_ids or []) - set(ec2.amis):
            ec2.amis[id] = Ami(ec2, id, name="ubuntu", root_device_type="ebs", public=True)
        return describe(ec2, ami_ids, **options)

    AmiBackend.describe_images = describe_images


def instances() -> list[Instance]:
    return [instance for ec2 in ec2_backends[DEFAULT_ACCOUNT_ID].values() for instance in ec2.all_instances()]


def tags(instance: Instance) -> dict[str, str]:
    return {tag["key"]: tag["value"] for tag in instance.get_tags()}


def user_data(instance: Instance) -> str:
    """Returns the user data, with addresses instead of `provider=aws`: Nomad cannot be told to ask moto."""

    def addresses(line: re.Match[str]) -> str:
        query = dict(word.split("=", 1) for word in line[1].split())
        found = [other for other in instances() if tags(other).get(query["tag_key"]) == query["tag_value"]]
        return ", ".join(f'"{other.private_ip}"' for other in found)

    content = base64.b64decode(instance.user_data or "")
    if content.startswith(b"\x1f\x8b"):
        content = gzip.decompress(content)
    return re.sub(r'"(provider=aws [^"]*)"', addresses, content.decode())


def parameters(region: str) -> dict[str, str]:
    """Returns the values in Parameter Store, including those that AWS publishes, if they were asked for."""
    stored = ssm_backends[DEFAULT_ACCOUNT_ID][region]._parameters
    latest = [versions[-1] for versions in stored.values() if versions]
    return {parameter.name: parameter.response_object(decrypt=True)["Value"] for parameter in latest}


def is_amazon_linux(instance: Instance) -> bool:
    published = parameters(instance.region_name).items()
    return any(name.startswith("/aws/service/ami-amazon-linux") and id == instance.image_id for name, id in published)


def public_key(instance: Instance) -> str:
    return base64.b64decode(instance.ec2_backend.keypairs[instance.key_name].material_public).decode()


def allows_systems_manager(instance: Instance) -> bool:
    if not instance.profile_name:
        return False
    effects = set()
    for role in iam_backends[DEFAULT_ACCOUNT_ID]["aws"].get_instance_profile(instance.profile_name).roles:
        managed = [policy.versions[-1].document for policy in role.managed_policies.values()]
        for document in [*role.policies.values(), *managed]:
            for statement in as_list(json.loads(document)["Statement"]):
                actions = as_list(statement.get("Action", []))
                if any(fnmatch("ssm:UpdateInstanceInformation", action) for action in actions):
                    effects.add(statement["Effect"])
    return effects == {"Allow"}


def as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]
