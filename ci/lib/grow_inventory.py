"""grow_inventory.py FILE NODES: replaces the clients of an inventory with copies of the first, in three classes.

Each node has metadata of its own, so no two are stored together."""
import json
import sys
from collections.abc import Callable
from typing import Any

Json = dict[str, Any]

path, count = sys.argv[1], int(sys.argv[2])
with open(path, encoding="utf-8") as file:
    report = json.load(file)


def replace_clients(entries: list[Json], copies: Callable[[Json], list[Json]]) -> None:
    """`copies` gets the first client's entry, and returns the new ones."""
    first = next(entry for entry in entries if entry["role"] == "client")
    entries[:] = [entry for entry in entries if entry["role"] != "client"] + copies(first)


def group(first: Json, members: list[str], more: Json) -> Json:
    return {**first, "names": members, "settings": {**first["settings"], **more}}


names = [f"node-{number}" for number in range(count)]
replace_clients(report["agents"], lambda first: [{**first, "name": name} for name in names])
replace_clients(
    report["configuration"]["agents"],
    lambda first: [group(first, names[kind::3], {"client.node_class": f"class-{kind}"}) for kind in range(3)],
)
if details := report.get("inventory"):
    replace_clients(
        details["machines"]["agents"],
        lambda first: [group(first, [name], {"node.Meta.host": name}) for name in names],
    )
    details["capacity"] = dict.fromkeys(names, details["capacity"]["client-1"])
with open(path, "w", encoding="utf-8") as file:
    json.dump(report, file, indent=2)
