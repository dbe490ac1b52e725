"""Applies a copy of a configuration with real Terraform."""

import json
import os
import shutil
from pathlib import Path
from typing import Any

from endpoint import Endpoint
from programs import Installed, run


class Terraform:
    def __init__(self, configuration: Path, work: Path, installed: Installed, endpoint: Endpoint) -> None:
        self.folder = work / "infra"
        of_a_real_cluster = shutil.ignore_patterns(".terraform", "*.tfstate*", "pki")
        shutil.copytree(configuration, self.folder, ignore=of_a_real_cluster)
        (work / "home/.terraformrc").write_text(settings(installed))
        # No setting of the user may send a request to AWS instead of moto.
        self.environment = endpoint.environment() | {
            "PATH": f"{Path(installed.terraform).parent}:{Path(installed.nomad).parent}:{os.environ['PATH']}",
            "HOME": str(work / "home"),
            "CHECKPOINT_DISABLE": "1",
        }
        self.proxy = f"http://{endpoint.host}"

    def run(self, *command: str | Path) -> str:
        return run(*command, cwd=self.folder, env=self.environment)

    def apply(self, variables: list[str]) -> None:
        terraform = ["env", f"HTTP_PROXY={self.proxy}", f"HTTPS_PROXY={self.proxy}", "terraform"]
        options = ["-auto-approve", "-input=false", "-no-color", "-parallelism=30"]
        self.run(*terraform, "get")
        self.run(*terraform, "apply", *options, *(f"-var={variable}" for variable in variables))

    def state(self) -> dict[str, Any]:
        return json.loads((self.folder / "terraform.tfstate").read_text())

    def outputs(self) -> dict[str, Any]:
        return {name: output["value"] for name, output in self.state()["outputs"].items()}

    def private_keys(self) -> list[str]:
        resources = [resource for resource in self.state()["resources"] if resource["type"] == "tls_private_key"]
        return [key["attributes"]["private_key_openssh"] for resource in resources for key in resource["instances"]]


def settings(installed: Installed) -> str:
    """With these, Terraform needs no `init`, and does not hash 1.3 GB of providers in each command."""
    lines = ["provider_installation {", "dev_overrides {"]
    for prefix in (Path(installed.terraform).parents[1], Path(installed.providers)):
        for folder in prefix.glob("plugins/registry.terraform.io/hashicorp/*/*/*"):
            lines.append(f'"hashicorp/{folder.parents[1].name}" = "{folder}"')
    return "\n".join([*lines, "}", "}", ""])
