# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Lets each test run alone, and creates the cluster that the tests of lost nodes share."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from pathlib import Path

import pytest

from tests.support.kind.kindlab import Place, temporary_place
from tests.support.kind.lostnodes import create_cluster_with_rows


def list_story(chosen: list[pytest.Item]) -> list[pytest.Item]:
    """Return the chosen tests of a file, and those before them that lead the cluster into their state.

    A quick test never depends on a thorough one.
    """
    names = {item.name for item in chosen}
    is_thorough = any(item.get_closest_marker("thorough") for item in chosen)
    story = list(chosen[0].parent.collect())
    while story[-1].name not in names:
        story.pop()
    return [item for item in story if is_thorough or not item.get_closest_marker("thorough")]


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Add the tests on which the chosen ones build. In most files each test continues where the last one ended."""
    completed = []
    for file, group in groupby(items, key=lambda item: item.path):
        chosen = list(group)
        is_story = file.parent == Path(__file__).parent and not chosen[0].get_closest_marker("independent")
        completed += list_story(chosen) if is_story else chosen
    items[:] = completed


@pytest.fixture(scope="session")
def bank(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Place]:
    """Yield a cluster of three nodes with rows, for tests that lose or remove nodes."""
    with temporary_place(tmp_path_factory.mktemp("bank")) as mine:
        create_cluster_with_rows(mine)
        yield mine
