# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for tests of runs."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.support.cluster.fakes import Clock
from tests.support.cluster.world import World, use_fake_clock


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    """Create a clock that all parts of the collection use. It advances only when the code waits."""
    return use_fake_clock(monkeypatch)


@pytest.fixture
def world(clock: Clock) -> World:
    """Create a healthy cluster of three nodes in a simulated Kubernetes."""
    return World(clock)


@pytest.fixture
def deny(world: World) -> Callable[..., None]:
    """Return a function that revokes the right to read objects of one kind, and all other rights to some resources."""

    def revoke(unreadable_kind: str, *resources: str) -> None:
        world.fail.clear()
        world.forbid("get", unreadable_kind)
        world.allowed = lambda _verb, resource, *_scope: resource not in resources

    return revoke
