# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for tests of runs."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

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
def deny(world: World, monkeypatch: pytest.MonkeyPatch) -> Callable[..., None]:
    """Return a function that revokes the right to read objects of one kind, and all other rights to some resources."""

    def revoke(unreadable_kind: str, *resources: str) -> None:
        def authorize(verb: str, kind: str) -> None:
            if (verb, kind) == ("get", unreadable_kind):
                raise KubeError(403, "Forbidden", "no", verb, kind)

        monkeypatch.setattr(world, "_authorize", authorize)
        monkeypatch.setattr(world, "can_i", lambda _verb, resource, *_scope: resource not in resources)

    return revoke
