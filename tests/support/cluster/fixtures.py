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
def choose_writes(request: pytest.FixtureRequest) -> Callable[[range], list[int]]:
    """Run a test twice: with a few writes that its name chooses, and with all the others."""
    seed = request.node.name.replace("others", "sample")

    def choose(writes: range) -> list[int]:
        sample = random.Random(seed).sample(writes, SAMPLED_WRITES)
        return [write for write in writes if (write in sample) == (request.param == "sample")]

    return choose


@pytest.fixture
def kill_at_each_write(choose_writes: Callable[[range], list[int]]) -> Callable[..., Iterator[tuple[int, World]]]:
    def kill(make_world: Callable[[], World], run: Callable[[World], object], *, before: bool = False) -> Iterator[Any]:
        """Yield the number of each chosen write of a run, with a new world in which the run was killed there."""
        uninterrupted = make_world()
        uninterrupted.write_count = 0
        run(uninterrupted)
        for at in choose_writes(range(1, uninterrupted.write_count + 1)):
            world = make_world()
            with killed(world, at, before=before):
                run(world)
            yield at, world

    return kill
