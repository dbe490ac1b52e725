#!/usr/bin/env python3
"""Adds a file to harness/tests/public_api/released/, which uses everything that is new in a released commit.

    ci/public_api.py COMMIT          # after a release, with the commit that was released
    ci/public_api.py COMMIT FOLDER   # the same from rustdoc's JSON files, if you have them already

The files of earlier releases stay as they are. Items, modules and crates that are `#[doc(hidden)]` are left out.

It reads the JSON that rustdoc writes. That format is not stable: this script reads the one of Rust 1.95.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = dict[str, Any]
Key = tuple[str, ...]  # the kind of an item, and the path at which it is defined

ROOT = Path(__file__).resolve().parent.parent
OUTPUT = ROOT / "harness/tests/public_api/released"
FORMAT = 57
KEYWORDS = {"type", "ref", "move", "match", "loop", "in", "override", "final", "static", "where", "as"}
# The names that exist only with the feature `testcontainers`.
OPTIONAL = {"dev_agent", "testcontainers", "AsyncRunner", "ContainerAsync", "GenericImage", "ImageExt", "WaitFor"}

# rustdoc names an item of another crate by the module that defines it, which is often private. These patterns give the
# public path. Items of other crates cannot be named in the test, so the compiler infers them.
FOREIGN = [
    (r"(?:core|alloc|std)::(?:\w+::)+(String|Vec|Box|Option|Clone|Copy|Default|Send|Sync|Sized|From|Into|AsRef)", r"\1"),
    (r"core::(?:result|cmp|iter|ops)::(?:\w+::)*(Result|(?:Partial)?(?:Eq|Ord)|(?:Into)?Iterator|Fn(?:Mut|Once)?)", r"\1"),
    (r"(?:core|alloc|std)::(sync::atomic|sync::mpsc|os::fd|os::unix::\w+|\w+)::(?:\w+::)*(\w+)", r"std::\1::\2"),
    (r"serde(?:_core)?::de::DeserializeOwned", r"serde::de::DeserializeOwned"),
    (r"serde(?:_core)?::(?:\w+::)*((?:Des|S)erializer?)", r"serde::\1"),
    (r"(serde_json|semver|time|bytes|uuid)::(?:\w+::)*(\w+)", r"\1::\2"),
    (r"(hcl_edit::\w+|tokio::sync::\w+)::(?:\w+::)*(\w+)", r"\1::\2"),
    (r"futures_core::(\w+::Box\w+)", r"futures::\1"),
    (r"http::\w+::(?:\w+::)*(\w+)", r"axum::http::\1"),
    (r"axum(?:_core)?::(body::Body|routing::Router)", r"axum::\1"),
]


class Unnameable(Exception):
    """A type or trait has no path that the test can write."""


@dataclass
class Item:
    """An item in the JSON of a crate."""

    crate: Json
    json: Json

    @property
    def kind(self) -> str:
        return str(next(iter(self.json["inner"])))

    @property
    def inner(self) -> Any:
        return self.json["inner"][self.kind]

    @property
    def name(self) -> str:
        return raw(self.json["name"])

    @property
    def key(self) -> Key:
        return key_of(self.crate, self.json["id"])

    @property
    def is_hidden(self) -> bool:
        return {"other": "#[doc(hidden)]"} in self.json["attrs"]

    def children(self, ids: list[int | None]) -> list[Item]:
        index = self.crate["index"]
        return [Item(self.crate, index[str(one)]) for one in ids if str(one) in index]

    def visible(self, ids: list[int | None]) -> list[Item]:
        return [child for child in self.children(ids) if not child.is_hidden]


def raw(name: str) -> str:
    return f"r#{name}" if name in KEYWORDS else name


def key_of(crate: Json, number: int) -> Key:
    found = crate["paths"].get(str(number))
    return (found["kind"], *found["path"]) if found else ("unknown", str(crate["root"]), str(number))


class Api:
    """The public items of all crates, and the paths that lead to them."""

    def __init__(self, crates: dict[str, Json]) -> None:
        self.defined: dict[Key, Item] = {}
        for crate in crates.values():
            items = (Item(crate, one) for one in crate["index"].values() if one["crate_id"] == 0)
            self.defined.update((item.key, item) for item in items if str(item.json["id"]) in crate["paths"])
        self.modules: dict[str, set[str]] = {}
        self.paths: dict[Key, list[str]] = {}
        for name, crate in crates.items():
            root = Item(crate, crate["index"][str(crate["root"])])
            if not root.is_hidden:
                self.visit(name, root, [])

    def members(self, module: Item) -> Iterator[tuple[str, Item | None]]:
        """Returns the names in a module, each with its item if that is in this workspace."""
        for item in module.visible(module.inner.get("items") or module.inner.get("variants") or []):
            if item.kind == "use":
                local = item.children([item.inner["id"]])
                target = local[0] if local else self.defined.get(key_of(item.crate, item.inner["id"]))
                if not item.inner["is_glob"]:
                    yield raw(item.inner["name"]), target
                elif target:
                    yield from self.members(target)
            elif item.json["name"] and not (item.kind == "module" and item.inner["is_stripped"]):
                yield item.name, item

    def visit(self, path: str, module: Item, above: list[Key]) -> None:
        for name, item in self.members(module):
            if name == "_" or (item and item.is_hidden):
                continue
            self.modules.setdefault(path, set()).add(name)
            if item and item.kind != "module":
                self.paths.setdefault(item.key, []).append(f"{path}::{name}")
            elif item and item.key not in above:
                self.visit(f"{path}::{name}", item, [*above, module.key])

    def path(self, key: Key) -> str:
        """Returns the best public path of an item: in its own crate, under its own name, and short."""
        if key in self.paths:
            return min(self.paths[key], key=lambda p: (p.split("::")[0] != key[1], not p.endswith(key[-1]), len(p), p))
        for pattern, public in FOREIGN:
            if found := re.fullmatch(pattern, "::".join(key[1:])):
                return found.expand(public)
        raise Unnameable


@dataclass
class Writer:
    """Writes types as Rust."""

    api: Api
    crate: Json
    this: str = "Self"
    may_infer: bool = False

    def inferring(self) -> Writer:
        return Writer(self.api, self.crate, self.this, True)

    def type(self, ty: Json) -> str:
        try:
            return self.exact_type(ty)
        except Unnameable:
            if self.may_infer:
                return "_"
            raise

    def exact_type(self, ty: Json) -> str:
        ((kind, it),) = ty.items()
        match kind:
            case "resolved_path":
                return self.path(it)
            case "generic":
                return self.this if it == "Self" else it
            case "primitive" if it != "never":
                return str(it)
            case "tuple":
                return f"({', '.join(map(self.type, it))}{',' * (len(it) == 1)})"
            case "slice":
                return f"[{self.type(it)}]"
            case "array" if it["len"].isdigit():
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "borrowed_ref":
                inner = self.exact_type(it["type"])
                inner = f"({inner})" if inner.startswith(("dyn ", "impl ")) and " + " in inner else inner
                return f"&{it['lifetime'] + ' ' if it['lifetime'] else ''}{'mut ' * it['is_mutable']}{inner}"
            case "dyn_trait":
                traits = [self.binder(one) + self.path(one["trait"]) for one in it["traits"]]
                return "dyn " + " + ".join(traits + [it["lifetime"]] * bool(it["lifetime"]))
            case "impl_trait" if not self.may_infer:
                return f"impl {self.bounds(it)}"
            case "function_pointer":
                inputs = [one for _, one in it["sig"]["inputs"]]
                return f"{self.binder(it)}fn{self.call(inputs, it['sig']['output'])}"
            case "qualified_path" if it["trait"]:
                return f"<{self.exact_type(it['self_type'])} as {self.path(it['trait'])}>::{it['name']}"
        raise Unnameable

    def binder(self, it: Json) -> str:
        names = [one["name"] for one in it["generic_params"]]
        return f"for<{', '.join(names)}> " if names else ""

    def call(self, inputs: list[Json], output: Json | None) -> str:
        exact = Writer(self.api, self.crate, self.this)  # `_` cannot stand for a type that borrows from an argument
        return f"({', '.join(map(exact.type, inputs))}){f' -> {exact.type(output)}' if output else ''}"

    def path(self, path: Json) -> str:
        name, args = self.api.path(key_of(self.crate, path["id"])), path["args"] or {}
        if call := args.get("parenthesized"):
            return name + self.call(call["inputs"], call["output"])
        angled = args.get("angle_bracketed", {"args": [], "constraints": []})
        written = [one.get("lifetime") or self.type(one.get("type") or {"const": one}) for one in angled["args"]]
        for one in angled["constraints"]:
            written.append(f"{one['name']} = {self.type(one['binding']['equality']['type'])}")
        return f"{name}<{', '.join(written)}>" if written else name

    def bounds(self, bounds: list[Json]) -> str:
        def bound(one: Json) -> str:
            if it := one.get("trait_bound"):
                return ("?" if it["modifier"] == "maybe" else "") + self.binder(it) + self.path(it["trait"])
            return str(one["outlives"])

        return " + ".join(bound(one) for one in bounds if "use" not in one)

    def generics(self, *all: Json) -> tuple[str, str]:
        """Returns the parameters and the `where` clause of several lists of generics together."""
        lifetimes, others, clauses = [], [], []
        for generics in all:
            for one in generics["params"]:
                ((kind, it),) = one["kind"].items()
                if kind == "lifetime":
                    lifetimes.append(": ".join([one["name"], *it["outlives"]]))
                elif kind == "const":
                    others.append(f"const {one['name']}: {self.type(it['type'])}")
                elif not it["is_synthetic"]:
                    others.append(one["name"] + (f": {self.bounds(it['bounds'])}" if it["bounds"] else ""))
            for one in generics["where_predicates"]:
                if it := one.get("bound_predicate"):
                    clauses.append(f"{self.binder(it)}{self.type(it['type'])}: {self.bounds(it['bounds'])}")
                else:
                    it = one["lifetime_predicate"]
                    clauses.append(f"{it['lifetime']}: {' + '.join(it['outlives'])}")
        parameters = ", ".join(lifetimes + others)
        return f"<{parameters}>" * bool(parameters), f" where {', '.join(clauses)}" * bool(clauses)


def own_types(generics: Json) -> list[str]:
    """Returns the parameters that a caller may name."""
    kinds = ((one["name"], one["kind"]) for one in generics["params"])
    return [name for name, kind in kinds if "const" in kind or kind.get("type", {}).get("is_synthetic") is False]


def call(writer: Writer, path: str, function: Item, *outer: Json) -> str:
    """Returns a function with the same parameters as `function`, which calls it."""
    it = function.inner
    generics, clause = writer.generics(*outer, it["generics"])
    parameters, arguments = [], []
    for number, (_, ty) in enumerate(it["sig"]["inputs"]):
        try:
            parameters.append(f"a{number}: {writer.type(ty)}")
            arguments.append(f"a{number}")
        except Unnameable:
            if "impl_trait" in json.dumps(ty):
                raise
            arguments.append("any()")
    named = own_types(it["generics"])
    result = f"{path}{'::<' + ', '.join(named) + '>' if named else ''}({', '.join(arguments)})"
    result += ".await" * it["header"]["is_async"]
    output = it["sig"]["output"] or {"tuple": []}
    if bounds := output.get("impl_trait"):
        first = bounds[0]["trait_bound"]["trait"]
        if first["path"].split("::")[-1] in ("Iterator", "Future", "Display"):
            output, result = {"borrowed_ref": reference_to(first)}, f"&{result}"
    body = f"let _: {writer.inferring().type(output)} = {result};"
    return f"{'async ' * it['header']['is_async']}fn NAME{generics}({', '.join(parameters)}){clause} {{ {body} }}"


def reference_to(trait: Json) -> Json:
    dynamic = {"traits": [{"trait": trait, "generic_params": []}], "lifetime": None}
    return {"lifetime": None, "is_mutable": False, "type": {"dyn_trait": dynamic}}


def fields(writer: Writer, item: Item, shape: Any) -> list[tuple[str, str]]:
    """Returns the names and types of the public fields of a structure or a variant."""
    if isinstance(shape, str):
        return []
    ((_, it),) = shape.items()
    found = item.visible(it if isinstance(it, list) else it["fields"])
    return [(field.name, writer.inferring().type(field.inner)) for field in found]


def is_open(item: Item) -> bool:
    """Returns whether users cannot list all fields or variants of an item, so that it may get more."""
    shape = item.inner.get("kind")
    it = next(iter(shape.values())) if isinstance(shape, dict) else []
    has_private = None in it if isinstance(it, list) else it["has_stripped_fields"]
    ids = item.inner.get("variants") or (it if isinstance(it, list) else it["fields"])
    if any(part.is_hidden for part in item.children(ids)):
        return True
    return has_private or item.inner.get("has_stripped_variants", False) or "non_exhaustive" in item.json["attrs"]


def arm(writer: Writer, path: str, item: Item) -> str:
    """Returns the arm of a `match` that reads every field of a structure or a variant."""
    found = fields(writer, item, item.inner["kind"])
    bound = [f"{name}: a{number}" for number, (name, _) in enumerate(found)] + [".."] * is_open(item)
    reads = "".join(f"\n            let _: &{ty} = a{number};" for number, (_, ty) in enumerate(found))
    return f"{path} {{ {', '.join(bound)} }} => {{{reads} }}"


def parts(writer: Writer, path: str, item: Item) -> str:
    """Returns a function that takes a structure or an enum apart. It notices a new field or variant, too."""
    if item.kind == "struct":
        arms = [arm(writer, path, item)]
    else:
        arms = [arm(writer, f"{path}::{one.name}", one) for one in item.visible(item.inner["variants"])]
        arms += ["_ => {}"] * (is_open(item) or not arms)
    generics, clause = writer.generics(item.inner["generics"])
    names = ", ".join(one["name"] for one in item.inner["generics"]["params"])
    body = "".join(f"\n        {one}" for one in arms)
    return f"fn NAME{generics}(it: &{path}{f'<{names}>' * bool(names)}){clause} {{\n    match it {{{body}\n    }}\n}}"


def implementation(writer: Writer, path: str, methods: list[Item]) -> str:
    """Returns a type outside of the crate that implements these methods of a trait."""
    lines = []
    for method in methods:
        signature = method.inner["sig"]
        generics, clause = writer.generics(method.inner["generics"])
        inputs = [f"{'self' if name == 'self' else '_'}: {writer.type(ty)}" for name, ty in signature["inputs"]]
        output = f" -> {writer.type(signature['output'])}" if signature["output"] else ""
        lines.append(f"\n        fn {method.name}{generics}({', '.join(inputs)}){output}{clause} {{ any() }}")
    outside = "#[derive(Clone, Debug, serde::Deserialize, serde::Serialize)]\n    struct Outside;"
    return f"fn NAME() {{\n    {outside}\n    impl {path} for Outside {{{''.join(lines)}\n    }}\n}}"


class Checks:
    """The functions that use one item."""

    def __init__(self, api: Api, item: Item) -> None:
        self.item, self.path = item, api.path(item.key)
        self.writer = Writer(api, item.crate)
        self.written: list[str] = []
        self.left_out: list[str] = []
        match item.kind:
            case "function":
                self.add("", call, self.writer, self.path, item)
            case "constant" | "static":
                self.constant("", self.writer, self.path, item.inner["type"])
            case "type_alias" if not item.inner["generics"]["params"]:
                self.constant("", self.writer, f"*any::<&{self.path}>()", item.inner["type"])
            case "struct" | "enum":
                self.add("", parts, self.writer, self.path, item)
                self.implementations()
            case "trait":
                self.trait()

    def add(self, member: str, write: Any, *arguments: Any) -> None:
        name = f"{self.path}::{member}" if member else self.path
        try:
            if text := write(*arguments):
                self.written.append(text.replace("NAME", name.split("::", 1)[1].replace("::", "_").replace("r#", ""), 1))
        except Unnameable:
            self.left_out.append(name)

    def constant(self, member: str, writer: Writer, path: str, ty: Json) -> None:
        self.add(member, lambda: f"fn NAME() {{ let _: &{writer.inferring().type(ty)} = &{path}; }}")

    def implementations(self) -> None:
        bounds: dict[str, set[str]] = {}
        for block in self.item.visible(self.item.inner["impls"]):
            it = block.inner
            if it["blanket_impl"] or it["is_negative"]:
                continue
            try:
                this = self.writer.type(it["for"])
                trait = it["trait"] and self.writer.path(it["trait"])
            except Unnameable:
                continue
            if not trait:
                self.members(block, this)
            elif not own_types(it["generics"]) and not re.search("Drop|Unpin|UnwindSafe|Freeze|Structural|Trivial", trait):
                # The compiler only checks a `where` clause that has no parameters.
                this, trait = (re.sub(r"&(?!')", "&'static ", re.sub(r"'\w+", "'static", one)) for one in (this, trait))
                trait = trait.replace("Deserialize<'static>", "de::DeserializeOwned")
                bounds.setdefault(this, set()).add(trait)
        clauses = ", ".join(f"{this}: {' + '.join(sorted(traits))}" for this, traits in sorted(bounds.items()))
        self.add("Traits", lambda: clauses and f"fn NAME() where {clauses} {{}}")

    def members(self, block: Item, this: str) -> None:
        writer = Writer(self.writer.api, self.item.crate, this)
        prefix = this.replace("<", "::<", 1)
        for member in block.visible(block.inner["items"]):
            path = f"{prefix}::{member.name}"
            if member.kind == "function":
                self.add(member.name, call, writer, path, member, block.inner["generics"])
            elif member.kind == "assoc_const":
                self.constant(member.name, writer, path, member.inner["type"])

    def is_sealed(self) -> bool:
        """Returns whether users can only call the methods of a trait, because they cannot name one that it needs."""
        try:
            self.writer.bounds(self.item.inner["bounds"])
        except Unnameable:
            return True
        return False

    def trait(self) -> None:
        members = self.item.visible(self.item.inner["items"])
        if self.item.inner["generics"]["params"] or any(member.kind != "function" for member in members):
            self.left_out.append(self.path)
            return
        if self.is_sealed():
            for block in self.item.children(self.item.inner["implementations"]):
                writer = Writer(self.writer.api, self.item.crate, self.writer.type(block.inner["for"]))
                for method in members:
                    self.add(method.name, call, writer, f"<{writer.this} as {self.path}>::{method.name}", method)
            return
        required = [method for method in members if not method.inner["has_body"]]
        self.add("Required", implementation, self.writer, self.path, required)
        if required != members:
            self.add("All", implementation, self.writer, self.path, members)
        if self.item.inner["is_dyn_compatible"]:
            self.add("Dyn", lambda: f"fn NAME(_: &dyn {self.path}) {{}}")


def read(folder: Path) -> dict[str, Json]:
    crates = {file.stem: json.loads(file.read_text()) for file in sorted(folder.glob("*.json"))}
    formats = {crate["format_version"] for crate in crates.values()}
    if formats != {FORMAT}:
        sys.exit(f"error: expected rustdoc's JSON of format {FORMAT}, found {sorted(formats)}: use Rust 1.95")
    return crates


def document(commit: str) -> dict[str, Json]:
    """Returns rustdoc's JSON for all libraries at a commit."""
    flags = "-Z unstable-options --output-format json --document-hidden-items --cap-lints allow"
    with tempfile.TemporaryDirectory() as folder:
        sources = subprocess.run(["git", "archive", commit], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout
        subprocess.run(["tar", "x"], cwd=folder, input=sources, check=True)
        settings = {"RUSTC_BOOTSTRAP": "1", "RUSTDOCFLAGS": flags, "CARGO_TARGET_DIR": f"{folder}/target"}
        command = "cargo doc --workspace --lib --no-deps --all-features --locked".split()
        subprocess.run(command, cwd=folder, env=os.environ | settings, check=True)
        return read(Path(folder, "target/doc"))


def new_checks(api: Api, earlier: str) -> dict[str, list[str]]:
    """Returns for each crate the code that the files of earlier releases do not contain."""
    lines: dict[str, list[str]] = {}
    imports = re.findall(r"^use ::(.*)::\{(.*)\};$", earlier, re.MULTILINE)
    imported = {(module, name) for module, names in imports for name in names.split(", ")}
    for module, names in sorted(api.modules.items()):
        for group in (names - OPTIONAL, names & OPTIONAL):
            if new := [f"{name} as _" for name in sorted(group) if (module, f"{name} as _") not in imported]:
                lines.setdefault(module.split("::")[0], []).append(f"use ::{module}::{{{', '.join(new)}}};")
    for key in sorted(api.paths.keys() & api.defined.keys(), key=api.path):
        checks = Checks(api, api.defined[key])
        notes = [f"// Not checked, because its types cannot be written here: {name}" for name in checks.left_out]
        for check in checks.written + notes:
            if f"\n{check}\n" not in earlier:
                lines.setdefault(key[1], []).append(check)
    return lines


def is_optional(code: str) -> bool:
    return not code.startswith("//") and not OPTIONAL.isdisjoint(re.findall(r"\w+", code))


def main() -> None:
    if len(sys.argv) not in (2, 3) or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    command = ["git", "rev-parse", "--verify", f"{sys.argv[1]}^{{commit}}"]
    commit = subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    crates = read(Path(sys.argv[2])) if len(sys.argv) == 3 else document(commit)
    api = Api(crates)
    output = OUTPUT / f"since_{commit[:8]}.rs"
    earlier = "".join(file.read_text() for file in OUTPUT.glob("*.rs") if file != output)
    text = header = "// Written by ci/public_api.py. Do not edit.\n"
    for name, written in sorted(new_checks(api, earlier).items()):
        optional = '#[cfg(feature = "testcontainers")]\n'
        body = "".join(optional * is_optional(line) + f"{line}\n" for line in written)
        text += f"mod of_{name} {{\nuse crate::any;\n{body}}}\n"
    output.write_text(text)
    modules = sorted(file.stem for file in OUTPUT.glob("*.rs") if file.stem != "mod")
    (OUTPUT / "mod.rs").write_text(header + "".join(f"mod {name};\n" for name in modules))
    print(f"{sum(map(len, api.modules.values()))} paths of {len(api.paths)} items in {len(crates)} crates")


if __name__ == "__main__":
    main()
