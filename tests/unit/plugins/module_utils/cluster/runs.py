# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Functions that start whole runs like a module, and kill them."""

from __future__ import annotations

import contextlib
import itertools
import json
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.run import run_task
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.task import Task
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import Spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import run_step_parts
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover, ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import ClusterTask
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import check_resumable
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import live, spec
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import Killed, World

KW = {"name": "kw", "namespace": "db"}
_numbers = itertools.count(1)


def do(ctx: Context, step: Step) -> None:
    """Do one step like a run: check the gates of each of its parts first."""
    run_step_parts(ctx, [step])


class Planned(Task):
    """A task with a plan, or an error, that the test provides."""

    may_create = True

    def __init__(self, asked: dict[str, Any], *, made: Callable[[], Plan | TaskError]) -> None:
        super().__init__(asked)
        self.made = made

    def plan(self, _ctx: Context, *, is_first: bool) -> Plan:
        made = self.made()
        if isinstance(made, TaskError):
            raise made
        return made


def context(client: Any, seen: Observed | None = None, of: Spec | None = None, **call: Any) -> Context:
    """Return the context of a run that has looked at the cluster.

    Args:
        of: The options of the cluster.
        call: Fields of the Call.
    """
    made = of or spec()
    ctx = Context(client, made, PROFILES[made.engine], ModuleCall(**{"who": "ann", "run_id": "r1", **call}))
    ctx.observed = live(of=of) if seen is None else seen
    return ctx


def go(client: Any, kind: type[Task] = ClusterTask, asked: dict[str, Any] | None = None, **how: Any) -> dict[str, Any]:
    """Return the result of one run.

    Args:
        how: Fields of the Call (who, run_id, check, seconds, again, handover), and arguments of the task.
    """
    fields = {name: how.pop(name) for name in list(how) if name in ModuleCall.__dataclass_fields__}
    call = ModuleCall(**{"who": "ann", "run_id": f"r{next(_numbers)}", **fields})
    return run_task(kind({**KW, "confirm": KW["name"], **(asked or {})}, **how), client, call)


def failure(act: Callable[..., Any], *what: Any, **how: Any) -> TaskError:
    """Call a function, and return the TaskError that it raises."""
    with pytest.raises(TaskError) as error:
        act(*what, **how)
    check_resumable(error.value)
    return error.value


def go_in_calls(
    client: Any, kind: type[Task] = ClusterTask, asked: dict[str, Any] | None = None, *, seconds: float, **how: Any
) -> tuple[dict[str, Any], int]:
    """Return the result of a run that is divided into short calls, as over a remote connection, and the number of calls."""
    handover, run_id = None, f"r{next(_numbers)}"
    for turn in range(1, 400):
        known = Handover.from_dict(json.loads(json.dumps(handover)))
        result = go(client, kind, asked, seconds=seconds, again=True, run_id=run_id, handover=known, **how)
        handover = result.get("handover")
        if handover is None:
            return result, turn
    raise AssertionError("it never ends")


@contextlib.contextmanager
def killed(world: World, at: int = 0, *, before: bool = False, after: str | Callable[[], bool] = "") -> Iterator[None]:
    """Kill the run inside the block right after a write, or before it. Then let the world work again.

    Args:
        at: The number of the write.
        after: Instead of a number, kill the run before the first write after this is true. A text stands for a write
            that begins with it.
    """
    world.calls, world.deadly, world.deadly_before = 0, at, before or bool(after)
    meanwhile, written = world.meanwhile, len(world.writes)

    def look() -> None:
        there = after() if callable(after) else any(write.startswith(after) for write in world.writes[written:])
        world.deadly = world.deadly or (world.calls + 1 if there else 0)

    if after:
        world.meanwhile = look
    with pytest.raises(Killed):
        yield
    world.dead, world.deadly, world.meanwhile = False, 0, meanwhile


def kills(
    make: Callable[[], World], act: Callable[[World], Any], *, before: bool = False
) -> Iterator[tuple[int, World]]:
    """Yield, for each write of a run, its number and a world in which the run was killed right after it, or right before it."""
    whole = make()
    whole.calls = 0
    act(whole)
    for at in range(1, whole.calls + 1):
        world = make()
        with killed(world, at, before=before):
            act(world)
        yield at, world


@contextlib.contextmanager
def refused(reason: str, words: str = "", *, untouched: World | None = None, **facts: Any) -> Iterator[None]:
    """Check that the block raises a TaskError with this reason and these facts.

    Args:
        words: A pattern for its message, if no fact says enough.
        untouched: A world to which nothing must have been written.
    """
    with pytest.raises(TaskError, match=words or None) as error:
        yield
    check_resumable(error.value)
    assert error.value.reason == reason
    assert {name: error.value.facts.get(name) for name in facts} == facts
    assert untouched is None or untouched.writes == []
