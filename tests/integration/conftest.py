# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures that all tests in tests/integration share."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.support.local_cluster import build_binary


@pytest.fixture(scope="session")
def kwbase(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return the path of the database program under test. It ends in /kwbase."""
    place = tmp_path_factory.mktemp("bin") / "kwbase"
    given = os.environ.get("KAIWUDB_KWBASE")
    if not given:
        return build_binary(place)
    place.symlink_to(Path(given).resolve())
    return place
