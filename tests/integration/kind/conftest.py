# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The cluster that the tests of lost nodes share."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from kindlab import Place, temporary_place
from lostnodes import create_cluster_with_rows


@pytest.fixture(scope="session")
def bank(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Place]:
    """Yield a cluster of three nodes with rows, for tests that lose or remove nodes."""
    with temporary_place(tmp_path_factory.mktemp("bank")) as mine:
        create_cluster_with_rows(mine)
        yield mine
