# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the HTML, CSS and JavaScript of the page from playbooks/templates/page.

Ansible gives a module that runs in a process of its own only Python files. There the action plugin sends these files
in the argument `page_files`.
"""

from __future__ import annotations

from pathlib import Path

_texts: dict[str, str] = {}


def load_page_files(sent: dict[str, str] | None = None) -> dict[str, str]:
    """Return the text of each file by its name. The first call takes the sent files, or else reads them."""
    if not _texts:
        paths = Path(__file__).parents[3].glob("playbooks/templates/page/[a-z]*")
        _texts.update(sent or {path.name: path.read_text(encoding="utf-8") for path in paths})
    return _texts
