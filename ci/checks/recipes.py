"""Runs the shell steps of the recipes in docs/in-ci.md. recipes.sh starts it in a clean machine.

Other people's actions do not run: checkouts and artifacts are copies of folders, and QEMU is set up already.
Nomad is not downloaded, but given as a binary.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import yaml

GIVEN = Path("/given")
ARCHIVE = next(GIVEN.glob("rehearse-*.tar.gz"))
REPORTS = "target/rehearsals"
Fields = dict[str, Any]


class Context(dict[str, Any]):
    """An object in an expression of GitHub Actions."""

    def __getattr__(self, name: str) -> Any:
        value = self.get(name, "")
        return Context(value) if isinstance(value, dict) else value


def expand(text: Any, context: Fields) -> str:
    names = {name: Context(value) for name, value in context.items()}
    functions = {"fromJSON": lambda text: Context(json.loads(text)), "toJSON": json.dumps}

    def evaluate(match: re.Match[str]) -> str:
        expression = match[1].replace("&&", "and").replace("||", "or").replace("!cancelled()", "True")
        value = eval(expression, names | functions)
        return json.dumps(value) if isinstance(value, dict) else str(value or "")

    return re.sub(r"\$\{\{ (.*?) \}\}", evaluate, str(text))


def recipe(heading: str, language: str) -> str:
    section = (GIVEN / "docs/in-ci.md").read_text().split(f"\n## {heading}\n")[1]
    return section.split(f"```{language}\n")[1].split("```")[0]


class Job:
    """An empty folder, in which `rehearse` is not on PATH."""

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.variables = os.environ | {"REHEARSE_PULL": "never", "REHEARSE_ENGINE": "binary", "CHECKPOINT_DISABLE": "1"}

    def run(self, script: str, variables: Fields | None = None, expected: int = 0) -> str:
        print(f"$ {script.strip()}")
        command = ["bash", "-eo", "pipefail", "-c", script]
        ended = subprocess.run(
            command, cwd=self.folder, env=self.variables | (variables or {}), stdout=subprocess.PIPE, text=True
        )
        print(ended.stdout, end="")
        if ended.returncode != expected:
            sys.exit(f"error: the exit code is {ended.returncode}, not {expected}")
        return ended.stdout

    def add_to_path(self, folder: str | Path) -> None:
        self.variables["PATH"] = f"{folder}:{self.variables['PATH']}"

    def check_out(self, is_short: bool = True) -> None:
        shutil.copytree(GIVEN / "examples/matrix", self.folder, dirs_exist_ok=True)
        binary = 'engine = "binary"\noptions = ["--nomad-binary=/given/nomad-{version}/nomad"]\nversions'
        text = recipe("Run a matrix", "hcl").replace("versions", binary)
        if is_short:
            text = text.replace(', "leader-failover", "job-rollout"', "").replace('"1.9.7", ', "")
        (self.folder / "matrix.hcl").write_text(text)

    def install(self) -> None:
        self.run(f"cp {ARCHIVE}* .\n" + recipe("Install", "sh"))
        self.add_to_path(Path.home() / ".local/bin")


def laptop() -> None:
    job = Job()
    job.check_out(is_short=False)
    job.install()
    job.run(f"rehearse matrix run && cp -r {REPORTS} /reports/passed")
    job.run("rehearse matrix run simulated-arm64 -- --var 'least_writes=1000000'", expected=30)
    first_line = job.run("rehearse matrix merge", expected=30).splitlines()[0]
    assert "simulated-arm64" in first_line and "s390x" not in first_line, first_line
    job.run(f"cp -r {REPORTS} /reports/planted")


def run_steps(job: Job, steps: list[Fields], context: Fields, artifacts: Path) -> Fields:
    """Returns the context, with the outputs of the steps."""
    context = context | {"steps": {}, "github": {}}
    for step in steps:
        if not expand(step.get("if", "yes"), context):
            continue
        inputs = {name: expand(value, context) for name, value in step.get("with", {}).items()}
        outputs = {}
        match step.get("uses", "").split("@")[0]:
            case "":
                files = {name: Path(tempfile.mkstemp()[1]) for name in ["GITHUB_OUTPUT", "GITHUB_PATH"]}
                variables = {name: expand(value, context) for name, value in step.get("env", {}).items()}
                job.run(step["run"], variables | files | {"GITHUB_ACTION_PATH": GIVEN / "ci"})
                outputs = dict(line.split("=", 1) for line in files["GITHUB_OUTPUT"].read_text().splitlines())
                for folder in files["GITHUB_PATH"].read_text().splitlines():
                    job.add_to_path(folder)
            case "OWNER/rehearse/ci":
                action = yaml.safe_load((GIVEN / "ci/action.yml").read_text())
                defaults = {name: value["default"] for name, value in action["inputs"].items()}
                assert inputs.keys() <= defaults.keys(), inputs
                given = {"inputs": defaults | inputs | {"archive": ARCHIVE}}
                inner = run_steps(job, action["runs"]["steps"], given, artifacts)
                outputs = {name: expand(value["value"], inner) for name, value in action["outputs"].items()}
            case "actions/checkout":
                job.check_out()
            case "actions/upload-artifact":
                shutil.copytree(job.folder / inputs["path"], artifacts / inputs["name"])
            case "actions/download-artifact":
                for artifact in artifacts.glob(inputs["pattern"]):
                    shutil.copytree(artifact, job.folder / inputs["path"], dirs_exist_ok=True)
            case "actions/cache/restore":
                outputs = {"cache-hit": "false"}
            case other:
                assert other in ["actions/cache/save", "docker/setup-qemu-action"], other
        context["steps"][step.get("id")] = {"outputs": outputs}
    return context


def github() -> None:
    needs: Fields = {}
    artifacts = Path(tempfile.mkdtemp())
    for name, job in yaml.safe_load(recipe("GitHub Actions", "yaml"))["jobs"].items():
        matrix = expand(job.get("strategy", {}).get("matrix", '{"include": [{}]}'), {"needs": needs})
        for cell in json.loads(matrix)["include"]:
            context = run_steps(Job(), job["steps"], {"matrix": cell}, artifacts)
            needs[name] = {"outputs": {key: expand(value, context) for key, value in job.get("outputs", {}).items()}}
    assert (artifacts / "rehearse-merge-all/junit.xml").read_text().count("<testcase") == 3


def run_pipeline(text: str, artifacts: Path) -> None:
    pipeline = yaml.safe_load(text)
    pipeline.pop("workflow", None)
    stages = pipeline.pop("stages", ["build", "test"])
    for written in sorted(pipeline.values(), key=lambda job: stages.index(job.get("stage", "test"))):
        if "trigger" in written:
            run_pipeline((artifacts / written["trigger"]["include"][0]["artifact"]).read_text(), artifacts)
            continue
        job = Job()
        job.check_out()
        job.add_to_path(Path.home() / ".local/bin")
        shutil.copytree(artifacts, job.folder, dirs_exist_ok=True)
        job.run("\n".join(written["script"]))
        job.run(f"cp -r --parents {' '.join(written['artifacts']['paths'])} {artifacts}")


def gitlab() -> None:
    Job().install()
    artifacts = Path(tempfile.mkdtemp())
    run_pipeline(recipe("GitLab", "yaml"), artifacts)
    assert (artifacts / REPORTS / "junit.xml").read_text().count("<testcase") == 3


def pytest() -> None:
    job = Job()
    job.install()
    job.add_to_path(GIVEN / "nomad-1.11.3")
    more_tests = """
def test_fails_during_a_fault(cluster: str) -> None:
    rehearse("inject", "kill", "server-1", "--cluster", cluster)
    assert False

def test_gets_a_whole_cluster(cluster: str) -> None:
    for server in ["server-1", "server-2", "server-3"]:
        rehearse("exec", cluster, server, "--", "true")
    assert nomad(cluster, "node", "status").count("ready") == 3
"""
    (job.folder / "test_nomad.py").write_text(recipe("pytest", "python") + more_tests)
    assert "1 failed, 2 passed" in job.run("python3 -m pytest --quiet --tb=short", expected=1)


def workflows() -> None:
    """Installs what our own jobs need, as their user, and only with the programs that their steps provide."""
    installs = "ci/nomad.sh && ci/vault.sh && ci/consul.sh && ci/moto.sh && ci/terraform.sh"
    for file, name in [("change", "check"), ("change", "test"), ("nightly", "test")]:
        steps = yaml.safe_load((GIVEN / f".github/workflows/{file}.yml").read_text())["jobs"][name]["steps"]
        job = Job()
        job.run("tar -xf /given/checkout.tar")
        if any("setup-micromamba" in step.get("uses", "") for step in steps):
            job.add_to_path(GIVEN / "micromamba")
        if name == "check":
            warnings = re.findall(r"WARNING: (\w+)", job.run("ci/check.sh format 2>&1"))
            assert warnings == ["rustfmt"], warnings
        else:
            as_user = next(step["run"] for step in steps if "run" in step).split("ci/")[0]
            job.run(f"{as_user} sh -c 'apt-get update -qq && {installs}'")


for function in [laptop, github, gitlab, pytest, workflows]:
    if function.__name__ in sys.argv or len(sys.argv) == 1:
        function()
        print(f"recipe passed: {function.__name__}")
