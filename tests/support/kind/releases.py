# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Earlier releases of the collection, for tests that begin with a cluster that one of them has made."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from tests.support.kind.kindlab import REPO

# They know neither the newer gates, nor that the database calls its vendor without this variable.
EARLIER_OPTIONS = {"waive": ["ranges_steady"], "env": {"KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING": "true"}}


def unpack_release(commit: str, collections: Path) -> Path:
    """Put a release into this collections path, and return its directory."""
    tree = collections / "ansible_collections" / "kaiwudb" / "kubernetes"
    tree.mkdir(parents=True)
    archive = subprocess.run(["git", "archive", commit], cwd=REPO, capture_output=True, check=False)
    if archive.returncode:
        pytest.skip(f"this clone has no {commit}: {archive.stderr.decode().strip()}")
    subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
    return tree
