# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the plays and inventories that a release shows to its users.

    record_plays.py ROOT NAME    writes tests/fixtures/released/NAME/plays.json.gz for the collection in ROOT

They are its examples, and the YAML blocks of its English manual and its READMEs.
"""

from __future__ import annotations

import gzip
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

RELEASED = Path(__file__).resolve().parents[1] / "fixtures/released"
BLOCK = re.compile(r"^```yaml[^\n]*\n(.*?)^```$", re.MULTILINE | re.DOTALL)
Variables = dict[str, Any]


def read_texts(root: Path) -> Iterator[tuple[str, str]]:
    """Yield the origin and the text of each piece of YAML."""
    for path in sorted(root.glob("examples/**/*.yml")):
        yield str(path.relative_to(root)), path.read_text(encoding="utf-8")
    for pattern in ("README.md", "docs/*.md", "docs/en/*.md", "roles/*/README.md"):
        for path in sorted(root.glob(pattern)):
            for number, text in enumerate(BLOCK.findall(path.read_text(encoding="utf-8")), 1):
                yield f"{path.relative_to(root)}#{number}", text


def list_hosts(groups: Variables, inherited: Variables) -> Iterator[tuple[str, Variables]]:
    """Yield each cluster of an inventory with all its variables."""
    for name, group in groups.items():
        if isinstance(group, dict) and name != "kaiwudb_kubernetes_nodes":
            shared = inherited | (group.get("vars") or {})
            for host, own in (group.get("hosts") or {}).items():
                yield host, shared | (own or {})
            yield from list_hosts(group.get("children") or {}, shared)


def record(root: Path) -> Variables:
    """Return `plays` and `hosts` by their origins. A block that has only variables counts as a host."""
    plays = {}
    hosts = {}
    for origin, text in read_texts(root):
        configures_awx = Path(origin).parent.name == "awx"
        if "kaiwudb" not in text or "apiVersion:" in text or configures_awx:
            continue
        content = yaml.safe_load(text.replace("!unsafe ", ""))  # a tag that only Ansible knows
        if isinstance(content, list) and {"roles", "tasks"}.intersection(content[0]):
            plays[origin] = content
        elif isinstance(content, dict):
            hosts |= {f"{origin} {host}": variables for host, variables in list_hosts(content, {})}
            if "kaiwudb_kubernetes_nodes" not in content and any(name.startswith("kaiwudb_") for name in content):
                hosts[origin] = content
    return {"plays": plays, "hosts": hosts}


if __name__ == "__main__":
    target = RELEASED / sys.argv[2] / "plays.json.gz"
    target.parent.mkdir(exist_ok=True)
    target.write_bytes(gzip.compress(json.dumps(record(Path(sys.argv[1])), default=str).encode(), mtime=0))
