# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Fixtures of the tests on a real cluster: a namespace for each test module.

The tests are skipped if there is no cluster.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
import kindlab  # beside this file; the line above makes it importable under every import mode
import lostnodes


@pytest.fixture(scope="session")
def kind_cluster() -> None:
    """Skip the tests, with the reason, if the cluster cannot run them."""
    why = kindlab.explain_unusable_cluster()
    if why:
        pytest.skip(why)


@pytest.fixture(scope="session")
def bank(kind_cluster: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[kindlab.Place]:
    """Yield a cluster of three nodes with rows, for tests that lose or remove nodes."""
    mine = kindlab.Place(tmp_path_factory.mktemp("bank"))
    try:
        lostnodes.create_cluster_with_rows(mine)
        yield mine
    finally:
        mine.clean()


@pytest.fixture(scope="module")
def place(kind_cluster: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[kindlab.Place]:
    """Yield a namespace and an account for this module. Everything in it is deleted afterwards."""
    mine = kindlab.Place(tmp_path_factory.mktemp("place"))
    try:
        yield mine
    finally:
        mine.clean()
