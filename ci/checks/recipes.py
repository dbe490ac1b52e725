"""Runs the shell steps of the manual's recipes for CI. recipes.sh starts it in a clean machine.

Other people's actions do not run: checkouts and artifacts are copies of folders, as are the entries of the releases
cache, and QEMU is set up already. Nomad is not downloaded, but given as a binary.

`python3 ci/checks/recipes.py action` has a fake `rehearse`, so it also runs in a checkout, in seconds.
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

GIVEN = Path(__file__).resolve().parents[2]
REPORTS = "target/rehearsals"
RELEASES = "~/.cache/rehearse/releases"
Fields = dict[str, Any]


def release_archive() -> Path:
    return next(GIVEN.glob("rehearse-*.tar.gz"))


class Missing(str):
    """A property that does not exist. It is empty, and so are its own properties."""

    def __getattr__(self, name: str) -> "Missing":
        return self


class Context(dict[str, Any]):
    """An object in an expression of GitHub Actions."""

    def __getattr__(self, name: str) -> Any:
        value = self.get(name, Missing())
        return Context(value) if isinstance(value, dict) else value

    __getitem__ = __getattr__


def expand(text: Any, context: Fields) -> str:
    names = {name: Context(value) for name, value in context.items()}
    functions = {"fromJSON": lambda text: Context(json.loads(text)), "toJSON": json.dumps}

    def evaluate(match: re.Match[str]) -> str:
        expression = match[1].replace("&&", "and").replace("||", "or").replace("!cancelled()", "True")
        value = eval(expression, names | functions)
        return json.dumps(value) if isinstance(value, dict) else str(value or "")

    return re.sub(r"\$\{\{ (.*?) \}\}", evaluate, str(text))


def recipe(heading: str, language: str, page: str = "in-ci.md") -> str:
    section = (GIVEN / "docs" / page).read_text().split(f"## {heading}\n")[1]
    return section.split(f"```{language}\n")[1].split("```")[0]


class Failed(SystemExit):
    """A script ended with an unexpected exit code."""


class Job:
    """An empty folder, in which `rehearse` is not on PATH."""

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.variables = os.environ | {"REHEARSE_PULL": "never", "REHEARSE_ENGINE": "binary", "CHECKPOINT_DISABLE": "1"}
        self.variables["RUNNER_TEMP"] = tempfile.mkdtemp()
        self.github: Fields = {"event_name": "push"}
        self.archive: Path | None = None
        self.cache: dict[str, Path] = {}  # the entries with releases, oldest first

    def run(self, script: str, variables: Fields | None = None, expected: int = 0) -> str:
        print(f"$ {script.strip()}")
        command = ["bash", "-eo", "pipefail", "-c", script]
        ended = subprocess.run(
            command, cwd=self.folder, env=self.variables | (variables or {}), stdout=subprocess.PIPE, text=True
        )
        print(ended.stdout, end="")
        if ended.returncode != expected:
            raise Failed(f"error: the exit code is {ended.returncode}, not {expected}")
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
        self.run(f"cp {release_archive()}* .\n" + recipe("From an archive", "sh", "install.md"))
        self.add_to_path(Path.home() / ".local/bin")

    def releases(self) -> Path:
        return Path(RELEASES.replace("~", self.variables["HOME"]))

    def restore_releases(self, prefixes: list[str]) -> Fields:
        for prefix in prefixes:
            for key in reversed(self.cache):
                if key.startswith(prefix):
                    shutil.copytree(self.cache[key], self.releases(), dirs_exist_ok=True)
                    return {"cache-hit": json.dumps(key == prefixes[0]), "cache-matched-key": key}
        return {}

    def save_releases(self, key: str) -> None:
        assert key not in self.cache, f"GitHub would reject a second entry {key}"
        self.cache[key] = Path(tempfile.mkdtemp())
        shutil.copytree(self.releases(), self.cache[key], dirs_exist_ok=True)


def laptop() -> None:
    job = Job()
    job.check_out(is_short=False)
    job.install()
    job.run(f"rehearse matrix run && cp -r {REPORTS} /reports/passed")
    job.run("rehearse matrix run simulated-arm64 -- --var 'least_writes=1000000'", expected=30)
    first_line = job.run("rehearse matrix merge", expected=30).splitlines()[0]
    assert "simulated-arm64" in first_line and "s390x" not in first_line, first_line
    job.run(f"cp -r {REPORTS} /reports/planted")


def run_step(job: Job, step: Fields, context: Fields, artifacts: Path) -> Fields:
    """Returns its outputs."""
    inputs = {name: expand(value, context) for name, value in step.get("with", {}).items()}
    outputs: Fields = {}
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
            given = {"inputs": defaults | inputs | {"archive": job.archive or release_archive()}}
            inner = run_steps(job, action["runs"]["steps"], given, artifacts)
            outputs = {name: expand(value["value"], inner) for name, value in action["outputs"].items()}
        case "actions/checkout":
            job.check_out()
        case "actions/upload-artifact":
            shutil.copytree(job.folder / inputs["path"], artifacts / inputs["name"])
        case "actions/download-artifact":
            for artifact in artifacts.glob(inputs["pattern"]):
                shutil.copytree(artifact, job.folder / inputs["path"], dirs_exist_ok=True)
        case "actions/cache/restore" if inputs["path"] == RELEASES:
            outputs = job.restore_releases([inputs["key"], *inputs.get("restore-keys", "").splitlines()])
        case "actions/cache/save" if inputs["path"] == RELEASES:
            job.save_releases(inputs["key"])
        case "actions/cache/restore":
            outputs = {"cache-hit": "false"}
        case other:
            assert other in ["actions/cache/save", "docker/setup-qemu-action"], other
    return outputs


def run_steps(job: Job, steps: list[Fields], context: Fields, artifacts: Path) -> Fields:
    """Returns the context, with the outputs of the steps."""
    context = context | {"steps": {}, "github": job.github}
    failure = None
    for step in steps:
        condition = step.get("if", "yes")
        if (failure and "!cancelled()" not in condition) or not expand(condition, context):
            continue
        try:
            context["steps"][step.get("id")] = {"outputs": run_step(job, step, context, artifacts)}
        except Failed as error:
            failure = failure or error
    if failure:
        raise failure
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


FAKE_REHEARSE = """#!/bin/bash
echo "$*" >arguments
mkdir -p target/rehearsals
for release in $NEEDS; do
  folder=~/.cache/rehearse/releases/$release/amd64
  [ ! -f "$folder/release.json" ] || continue
  mkdir -p "$folder" && touch "$folder/.lock"
  [ "$release" != unavailable ] || { touch "$folder"/{a.zip.part,a.tmp}; exit 10; }
  echo "$release" | tee -a downloads >"$folder/release.json"
done
"""


def action() -> None:
    """Checks which jobs the action tests, and which releases it saves, in a series of runs that share a cache."""
    build = Job()
    (build.folder / "fake").mkdir()
    (build.folder / "fake/rehearse").write_text(FAKE_REHEARSE)
    build.run("chmod +x fake/rehearse && tar -czf fake.tar.gz fake && sha256sum fake.tar.gz >fake.tar.gz.sha256")
    workflow = yaml.safe_load(recipe("Add the workflow", "yaml", "pull-requests.md"))
    for triggers in [workflow[True], yaml.safe_load(recipe("GitHub Actions", "yaml"))[True]]:  # YAML reads `on` as true
        assert "merge_group" in triggers, triggers
    test = workflow["jobs"]["rehearse"]["steps"]
    own = yaml.safe_load(recipe("Cache the releases", "yaml").replace("pytest", "rehearse up"))["steps"]
    cell = [{"uses": "OWNER/rehearse/ci", "with": {"command": "run", "cell": '{"name": "one"}'}}]
    cache: dict[str, Path] = {}
    # The steps, the event, the releases that the run needs, those that it downloads, and whether it saves an entry.
    for steps, event, needs, downloads, saves in [
        (test, "push", "", "", False),
        (test, "push", "unavailable", "", False),
        (test, "push", "1.9.7", "1.9.7", True),
        (test, "pull_request", "1.9.7", "", False),
        (test, "push", "1.9.7 unavailable", "", False),
        (test, "merge_group", "1.9.7 1.11.3", "1.11.3", False),
        (test, "pull_request", "1.11.3", "1.11.3", True),
        (test, "push", "consul/1.21.0 unavailable", "consul/1.21.0", True),
        (test, "push", "1.11.3 consul/1.21.0", "", False),
        (cell, "push", "1.11.3", "1.11.3", True),
        (cell, "push", "1.11.3", "", False),
        (own[:-1], "push", "1.11.3", "1.11.3", False),
        (own, "push", "1.11.3 unavailable", "1.11.3", True),
        (own, "push", "1.11.3", "", False),
        (own, "push", "1.11.3 vault/1.21.0", "vault/1.21.0", True),
        (own[-1:], "push", "", "", False),
    ]:
        job, entries, failed = Job(), len(cache), False
        job.archive, job.cache = build.folder / "fake.tar.gz", cache
        payload = {"merge_group": {"base_sha": "abc123"}} if event == "merge_group" else {}
        job.github = {"event_name": event, "event": payload}
        job.variables |= {"HOME": tempfile.mkdtemp(), "NEEDS": needs, "REHEARSE_ENGINE": "simulator"}
        job.variables["GITHUB_BASE_REF"] = "main" if event == "pull_request" else ""
        (job.folder / "downloads").touch()
        try:
            run_steps(job, steps, {}, Path(tempfile.mkdtemp()))
        except Failed:
            failed = True
        seen = (failed, (job.folder / "downloads").read_text().split(), len(cache) > entries)
        assert seen == ("unavailable" in needs, downloads.split(), saves), (event, needs, seen)
        if steps is test:
            since = {"push": "", "pull_request": " --since=origin/main", "merge_group": " --since=abc123"}[event]
            arguments = (job.folder / "arguments").read_text()
            assert arguments == f"job test{since} --report {REPORTS} -- jobs\n", arguments
    names = {file.name for entry in cache.values() for file in entry.rglob("*") if file.is_file()}
    assert names == {".lock", "release.json"}, names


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


for function in [laptop, action, github, gitlab, pytest, workflows]:
    if function.__name__ in sys.argv or len(sys.argv) == 1:
        function()
        print(f"recipe passed: {function.__name__}")
