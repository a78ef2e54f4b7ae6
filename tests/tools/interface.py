# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the public interface of each release, and finds changes that break it.

    interface.py ROOT NAME    writes tests/fixtures/released/NAME.json for the collection in ROOT
    interface.py              lists what this working tree breaks of every release

The interface is read from files; no code of the collection runs. It consists of options and return values of modules
and plugins, variables with their defaults, playbooks, ids of steps, reasons of failures, gates that can be waived, and
the permissions in examples/rbac.
"""

from __future__ import annotations

import ast
import importlib
import json
import re
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import asdict
from datetime import datetime, timezone
from pathlib import Path
from types import ModuleType
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
RELEASED = ROOT / "tests/fixtures/released"
ADDED_OPTIONS = RELEASED / "added_options.yml"  # older snapshots keep only what has changed, so they cannot tell this
Facts = dict[str, Any]
Interface = dict[str, Facts]

# Allowed changes of an option's kind, as (old, new): the new kind accepts all useful values of the old one.
COMPATIBLE = {
    ("int", "seconds"),  # a duration may be a number
    ("list", "named"),  # also accepts names instead of dictionaries
    ("strings", "arguments"),  # only the name has changed
    ("dict", "texts"),  # for labels and annotations, Kubernetes accepts only texts
    ("str", "memory_share"),  # with any other text the database does not start
}
# Facts that may change, with the condition for it. No other fact may change.
ALLOWED_CHANGES: dict[str, Callable[[Any, Any], bool]] = {
    "choices": lambda was, now: now is None or (was is not None and set(was) <= set(now)),
    "aliases": lambda was, now: set(was or ()) <= set(now or ()),
    "minimum": lambda was, now: now is None or (was is not None and now <= was),
    "required": lambda _was, now: not now,
    "fixed": lambda _was, now: not now,
    "no_log": lambda _was, _find_present_facts: True,
    "scope": lambda was, now: (was, now) == ("template", "object"),  # a change no longer restarts pods
    "kind": lambda was, now: (was, now) in COMPATIBLE,
}
PRIVATE = ("kaiwudb_show",)  # according to their documentation, these plugins may change with every release
OPTION_FACTS = ("type", "elements", "default", "choices", "aliases", "required", "no_log")
VARIABLE_FACTS = ("kind", "default", "trial", "choices", "scope", "required", "fixed", "minimum")


# ---- reading the interface


def read_interface(root: Path) -> Interface:
    """Return the facts of each entry.

    An entry begins with its owner, such as `module kaiwudb_sql`, and ends with its name.
    """
    found: Interface = {}
    fragments = dict(_read_doc_fragments(root))
    for kind in ("modules", "filter", "lookup", "inventory"):
        for path in sorted((root / "plugins" / kind).glob("*.py")):
            if path.stem in PRIVATE:
                continue
            found |= _read_plugin("module" if kind == "modules" else kind, path, fragments)
    for path in sorted((root / "roles").glob("*/meta/argument_specs.yml")):
        for entry, spec in _read_yaml(path)["argument_specs"].items():
            found |= _flatten(
                f"role {path.parts[-3]} {entry}", _checked_by_imported_roles(path) | (spec.get("options") or {})
            )
    found |= {f"playbook {path.stem}": {} for path in (root / "playbooks").glob("*.yml")}
    found |= {f"playbooks variable {name}": {} for name in _find_variables(root)}
    found |= _read_tables(root)
    found |= {f"reason {name}": {} for name in find_reasons(root)}
    for group, names in _read_yaml(root / "meta/runtime.yml")["action_groups"].items():
        found |= {f"action_group {group} {name}": {} for name in names}
    for name in ("role", "clusterrole"):
        found |= _read_permissions(name, root / f"examples/rbac/{name}.yml")
    return dict(sorted(found.items()))


def _read_yaml(path: Path) -> Any:
    return yaml.safe_load(path.read_text(encoding="utf-8"))


def _parse(path: Path) -> ast.Module:
    return ast.parse(path.read_text(encoding="utf-8"))


def _checked_by_imported_roles(specs: Path) -> Facts:
    """Return the variables of the role cluster, if this role gives all variables to the same module."""
    task = _read_yaml(specs.parents[1] / "tasks/main.yml")[0]
    if "kaiwudb.kubernetes.kaiwudb_cluster" not in task or "*" not in task["vars"]["__kaiwudb_reads"]:
        return {}
    return _read_yaml(specs.parents[2] / "cluster/meta/argument_specs.yml")["argument_specs"]["main"]["options"]


def _parse_documentation(body: list[ast.stmt]) -> Iterator[tuple[str, Any]]:
    """Yield the parsed documentation of a plugin, such as DOCUMENTATION and RETURN, by the names of the constants."""
    for node in body:
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str):
            name = getattr(node.targets[0], "id", "")
            if name.isupper() and name != "EXAMPLES":
                yield name, yaml.safe_load(node.value.value) or {}


def _read_doc_fragments(root: Path) -> Iterator[tuple[str, Facts]]:
    for path in (root / "plugins/doc_fragments").glob("*.py"):
        for item in _parse(path).body:
            for name, text in _parse_documentation(item.body) if isinstance(item, ast.ClassDef) else ():
                yield path.stem + ("" if name == "DOCUMENTATION" else f".{name.lower()}"), text.get("options") or {}


def _read_plugin(kind: str, path: Path, fragments: Mapping[str, Facts]) -> Interface:
    texts = dict(_parse_documentation(_parse(path).body))
    if "DOCUMENTATION" not in texts:
        return {}
    options: Facts = {}
    for name in texts["DOCUMENTATION"].get("extends_documentation_fragment") or ():
        options |= fragments.get(name.removeprefix("kaiwudb.kubernetes.").lower(), {})
    options |= texts["DOCUMENTATION"].get("options") or {}
    returned = _flatten(f"{kind} {path.stem} return", texts.get("RETURN"))
    return {
        f"{kind} {path.stem}": {},
        **_flatten(f"{kind} {path.stem} option", options),
        **{name: {"type": facts.get("type")} for name, facts in returned.items()},
    }


def _flatten(owner: str, items: Facts | None, prefix: str = "") -> Interface:
    """Return options or return values as entries, including nested ones."""
    found: Interface = {}
    for name, item in (items or {}).items():
        found[f"{owner} {prefix}{name}"] = {
            key: item[key] for key in OPTION_FACTS if item.get(key) not in (None, False, [])
        }
        for inner in ("suboptions", "options", "contains"):
            found |= _flatten(owner, item.get(inner), f"{prefix}{name}.")
    return found


def _find_variables(root: Path) -> set[str]:
    """Return the variables that playbooks and roles use. Since 1.2.0, most are named only in known_variables.py."""
    files = [*(root / "playbooks").rglob("*.yml"), *(root / "roles").glob("*/tasks/*.yml")]
    files += (root / "plugins/plugin_utils").glob("known_variables.py")
    modules = {path.stem for path in (root / "plugins/modules").glob("*.py")}
    return {name for path in files for name in re.findall(r"\bkaiwudb_\w+", path.read_text(encoding="utf-8"))} - modules


def _import_first_existing(root: Path, *relative_paths: str) -> ModuleType:
    """Import the first of these files that exists."""
    candidates = [root / "plugins/module_utils/_cluster" / place for place in relative_paths]
    path = next(candidate for candidate in candidates if candidate.exists())
    package = ModuleType(f"_interface_{abs(hash(root))}")
    package.__path__ = [str(root)]
    sys.modules.setdefault(package.__name__, package)
    return importlib.import_module(".".join((package.__name__, *path.relative_to(root).with_suffix("").parts)))


def _read_tables(root: Path) -> Interface:
    """Return the entries for options, steps and gates.

    The fallbacks for names of files and tables are those of the first release.
    """
    found: Interface = {}
    for option in map(asdict, _import_first_existing(root, "spec/options.py", "options.py").OPTIONS):
        former = {"aliases": [f"kaiwudb_{option['former']}"]} if option.get("former") else {}
        facts = {key: option[key] for key in VARIABLE_FACTS if option.get(key) not in (None, (), False)}
        found[f"variable kaiwudb_{option['name']}"] = facts | former
    kinds = _import_first_existing(root, "plan/step_kinds.py", "verbs.py")
    for name, kind in (getattr(kinds, "STEP_KINDS", None) or kinds.VERBS).items():
        rights = getattr(kind, "permissions", None) or getattr(kind, "rights", ())
        needed = sorted({f"{group}/{resource} {verb}" for verb, resource, group, _in in rights})
        found[f"step {name}"] = {"rights": needed}
    catalogue = _import_first_existing(root, "spec/gate_catalog.py", "rules.py")
    gates = getattr(catalogue, "GATE_RULES", None) or catalogue.RULES
    return found | {f"gate {gate.name}": {"waived": True} for gate in gates if not gate.why_not}


def _read_permissions(role: str, path: Path) -> Interface:
    """Return the permissions of a Role or ClusterRole."""
    return {
        f"right {role} {group}/{resource}": {"verbs": sorted(rule["verbs"])}
        for rule in _read_yaml(path)["rules"]
        for group in rule["apiGroups"]
        for resource in rule["resources"]
    }


# ---- reasons of failures


def find_reasons(root: Path) -> set[str]:
    """Return the members of the enum Reason that the code uses."""
    sources = (path.read_text(encoding="utf-8") for path in root.glob("plugins/*_utils/**/*.py"))
    return {name.lower() for source in sources for name in re.findall(r"\bReason\.([A-Z_]+)", source)}


# ---- comparing two releases


def find_breaking_changes(old: Interface, new: Interface) -> Iterator[tuple[str, str]]:
    """Yield each entry that the new interface breaks, with a description of the change.

    That is an entry that is gone, has another type or default, allows fewer values, is newly required, or needs a
    permission that the old role does not grant.
    """
    for entry, was in old.items():
        now = _find_present_facts(entry, new)
        if entry.startswith("right "):
            continue
        if now is None:
            yield entry, "is gone"
        elif entry.startswith("step "):
            missing = [right for right in now["rights"] if right not in was["rights"] and not _is_granted(old, right)]
            yield from ((entry, f"newly needs the right {right}") for right in missing)
        else:
            changed = [key for key in sorted({*was, *now}) if was.get(key) != now.get(key)]
            if "variable kaiwudb_profile" not in old:
                changed = [key for key in changed if key != "trial"]  # that release had no profiles
            narrower = [
                key
                for key in changed
                if key not in ALLOWED_CHANGES or not ALLOWED_CHANGES[key](was.get(key), now.get(key))
            ]
            yield from ((entry, f"{key} was {was.get(key)!r}, is {now.get(key)!r}") for key in narrower)
    owners = {entry.rpartition(" ")[0] for entry in old}
    for entry, now in new.items():
        if entry in old:
            continue
        if now.get("required") and entry.rpartition(" ")[0] in owners and "." not in entry:
            yield entry, "is new and required"
        if entry.startswith("action_group ") and f"module {entry.rpartition(' ')[2]}" in old:
            yield entry, "is new: the module fails where a play gives the group an option that it lacks"


def _find_present_facts(entry: str, new: Interface) -> Facts | None:
    """Return the present facts of an entry. If it was renamed and the old name still works, use the new name."""
    if entry in new:
        return new[entry]
    owner, _space, name = entry.rpartition(" ")
    new_names = (other.rpartition(" ")[2] for other, facts in new.items() if name in facts.get("aliases", ()))
    return next((new[f"{owner} {found}"] for found in new_names if f"{owner} {found}" in new), None)


def _is_granted(old: Interface, right: str) -> bool:
    resource, _space, verb = right.rpartition(" ")
    return any(verb in old.get(f"right {role} {resource}", {}).get("verbs", ()) for role in ("role", "clusterrole"))


def read_announced_changes(root: Path, since: str) -> set[tuple[str, str]]:
    """Return the changes that the changelog announces since a release, as (owner, name).

    They are in breaking_changes, in lines of the form `OWNER - … ``NAME`` …`.
    """
    releases = _read_yaml(root / "changelogs/changelog.yaml")["releases"]
    already_released = {
        file
        for version, release in releases.items()
        if parse_version(version) <= parse_version(since)
        for file in release.get("fragments", ())
    }
    files = [path for path in (root / "changelogs/fragments").glob("*.yml") if path.name not in already_released]
    lines = [line for path in files for line in (_read_yaml(path) or {}).get("breaking_changes") or ()]
    return {(line.partition(" - ")[0], name) for line in lines for name in re.findall(r"``([^`]+)``", line)}


def parse_version(version: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", version)))


def find_unannounced_changes(path: Path, new: Interface, root: Path = ROOT) -> list[str]:
    """Return a line for each change that breaks a release and is not in the changelog."""
    snapshot = read_snapshot(path)
    announced = read_announced_changes(root, snapshot["version"])
    lines = path.read_text(encoding="utf-8").splitlines()
    entries = [line.partition('"')[2].partition('"')[0] for line in lines]
    line_numbers = {each: number for number, entry in enumerate(entries, 1) for each in _split_by_owner(entry)}
    found = []
    for entry, change in find_breaking_changes(snapshot["interface"], new):
        kind, owner, name = (*entry.split(" ")[:2], entry.split(" ")[-1])
        if not {(f"{kind}s", name), (owner, name)} & announced:
            found.append(f"{path.name}:{line_numbers[entry]}: {entry} {change}")
    return found


def write_snapshot(root: Path, name: str) -> Path:
    """Write the snapshot of a release. Its release date is that of the last commit in ROOT."""
    git_log = subprocess.run(
        ["git", "log", "-1", "--format=%cI"], cwd=root, capture_output=True, text=True, check=False
    )
    released = git_log.stdout.strip() or datetime.now(timezone.utc).isoformat(timespec="seconds")
    found: Interface = json.loads(json.dumps(read_interface(root), default=str))
    _record_added_options(root, found)
    for earlier in set(RELEASED.glob("*.json")) - {RELEASED / f"{name}.json"}:
        snapshot = read_snapshot(earlier)
        _save_snapshot(earlier, {**snapshot, "interface": outdated_entries(snapshot["interface"], found)})
    path = RELEASED / f"{name}.json"
    path.parent.mkdir(parents=True, exist_ok=True)
    _save_snapshot(
        path, {"version": _read_yaml(root / "galaxy.yml")["version"], "released": released, "interface": found}
    )
    return path


def list_cluster_options(interface: Interface) -> set[str]:
    return {entry.rpartition(" ")[2] for entry in interface if entry.startswith("module kaiwudb_cluster option ")}


def find_versions_added(options: Iterable[str], root: Path = ROOT) -> dict[str, str]:
    """Return the release that added each option of a cluster. Those of the first release are left out."""
    newest = max(RELEASED.glob("*.json"), key=lambda path: parse_version(path.stem.partition("-")[0]))
    unreleased = set(options) - list_cluster_options(read_snapshot(newest)["interface"])
    recorded = {name: version for version, names in _read_yaml(ADDED_OPTIONS).items() for name in names}
    return dict.fromkeys(unreleased, _read_yaml(root / "galaxy.yml")["version"]) | recorded


def _record_added_options(root: Path, interface: Interface) -> None:
    version = _read_yaml(root / "galaxy.yml")["version"]
    versions = find_versions_added(list_cluster_options(interface), root)
    added = sorted(name for name in versions if versions[name] == version)
    head, separator, _releases = ADDED_OPTIONS.read_text(encoding="utf-8").partition("---\n")
    releases = yaml.safe_dump(_read_yaml(ADDED_OPTIONS) | {version: added}, sort_keys=False)
    ADDED_OPTIONS.write_text(head + separator + releases.replace("\n- ", "\n  - "), encoding="utf-8")


def outdated_entries(old: Interface, new: Interface) -> Interface:
    """Return the entries of an older snapshot that the newer one does not have in the same form.

    Steps and permissions are always kept, because an account has the permissions of the release that created it.
    Required options are kept, too, so that they do not count as newly required.
    """
    return {
        entry: facts
        for entry, facts in old.items()
        if new.get(entry) != facts or facts.get("required") or entry.startswith(("right ", "step "))
    }


def read_snapshot(path: Path) -> Facts:
    """Read a snapshot and return it with a separate entry for each owner."""
    snapshot: Facts = json.loads(path.read_text(encoding="utf-8"))
    interface = {each: facts for entry, facts in snapshot["interface"].items() for each in _split_by_owner(entry)}
    return {**snapshot, "interface": interface}


def _split_by_owner(entry: str) -> list[str]:
    """Split an entry with several owners:

    `module a,b option x` becomes `module a option x` and `module b option x`.
    """
    kind, _space, rest = entry.partition(" ")
    owners, space, name = rest.partition(" ")
    return [f"{kind} {owner}{space}{name}" for owner in owners.split(",")]


def _save_snapshot(path: Path, snapshot: Facts) -> None:
    """Write a snapshot with one entry in each line. Equal entries of several owners share a line."""
    owners: dict[tuple[str, ...], list[str]] = {}
    for entry, facts in snapshot["interface"].items():
        kind, owner, *name = entry.split(" ", 2)
        text = json.dumps(facts, sort_keys=True)
        owners.setdefault((kind, *name, text) if name else (entry, text), []).append(owner)
    rows = []
    for (first, *name, text), names in owners.items():
        entry = " ".join((first, ",".join(names), *name)) if name else first
        rows.append(f"{json.dumps(entry)}: {text}")
    head = f'{{"version": "{snapshot["version"]}", "released": "{snapshot["released"]}", "interface": {{\n'
    path.write_text(head + ",\n".join(rows) + "\n}}\n", encoding="utf-8")


def main(words: list[str]) -> int:
    if words:
        root, name = words
        print(write_snapshot(Path(root), name))
        return 0
    new = json.loads(json.dumps(read_interface(ROOT), default=str))
    found = [line for path in sorted(RELEASED.glob("*.json")) for line in find_unannounced_changes(path, new)]
    print(*found, sep="\n")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
