# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for tests of runs."""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from tests.support.cluster.fakes import Clock
from tests.support.cluster.runs import killed
from tests.support.cluster.world import World, use_fake_clock

SAMPLED_WRITES = 2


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


@pytest.fixture(params=["sample", pytest.param("others", marks=pytest.mark.exhaustive)])
def kill_at_each_write(request: pytest.FixtureRequest) -> Callable[..., Iterator[tuple[int, World]]]:
    """Run a test twice: with kills at a few writes that its name chooses, and at all the others."""
    seed = request.node.name.replace("others", "sample")

    def kill(make_world: Callable[[], World], run: Callable[[World], object], *, before: bool = False) -> Iterator[Any]:
        """Yield the number of each write, with a new world in which the run was killed there."""
        uninterrupted = make_world()
        uninterrupted.write_count = 0
        run(uninterrupted)
        writes = range(1, uninterrupted.write_count + 1)
        sample = set(random.Random(seed).sample(writes, SAMPLED_WRITES))
        for at in sorted(sample if request.param == "sample" else set(writes) - sample):
            world = make_world()
            with killed(world, at, before=before):
                run(world)
            yield at, world

    return kill
