# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Provides the collection awx.awx without Galaxy."""

from __future__ import annotations

import os
import sys
import zipfile
from pathlib import Path

from tests import REPO
from tests.support.background import output_of

PACKAGE = "ansible==12.3.0"  # contains awx.awx 24.6.1, which has no Python package of its own


def download_awx_collection() -> Path:
    """Return a collections path with only awx.awx. It is kept for the next run."""
    place = REPO / ".lab" / "awx" / PACKAGE
    if not place.is_dir():
        parts = place.with_name(f"{PACKAGE}.{os.getpid()}")
        parts.mkdir(parents=True)
        output_of(sys.executable, "-m", "pip", "download", "--no-deps", "--dest", parts, PACKAGE, seconds=900)
        wheel = next(parts.glob("*.whl"))
        with zipfile.ZipFile(wheel) as content:
            names = [name for name in content.namelist() if name.startswith("ansible_collections/awx/")]
            content.extractall(parts, names)
        wheel.unlink()
        parts.rename(place)
    return place
