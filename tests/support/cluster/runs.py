# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Functions that start whole runs like a module, and kill them."""

from __future__ import annotations

import contextlib
import itertools
import json
import re
from collections.abc import Callable, Iterable, Iterator
from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RemovalStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind, parse_step_id
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.preflight import Draft
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.run import run_task
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.task import Task
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import Spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import run_step_parts
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover, ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import ClusterTask

from tests.support.cluster.factories import live, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.world import World
from tests.support.failures import Killed, check_resumable

KW = {"name": "kw", "namespace": "db"}
_numbers = itertools.count(1)


def do_step(ctx: Context, step: Step) -> None:
    """Do one step like a run: check the gates of each of its parts first."""
    run_step_parts(ctx, [step])


def removal_step(part: str, objects: Iterable[tuple[str, str]]) -> RemovalStep:
    """Return a step of a removal that names these objects, and the claims that a wipe may create."""
    claims = [("PersistentVolumeClaim", f"datadir-kw-{ordinal}") for ordinal in range(5)]
    return RemovalStep(Kind.REMOVE, part, title="", objects=tuple(map("/".join, (*objects, *claims))))


def plan_of_steps(*ids: str) -> Plan:
    return Plan("", tuple(Step(*parse_step_id(step_id), title="") for step_id in ids))


class FixedPlanTask(Task):
    """A task with a plan, or an error, that the test provides."""

    def __init__(self, options: dict[str, Any], *, make_plan: Callable[[], Plan | TaskError]) -> None:
        super().__init__(options)
        self.make_plan = make_plan

    def needs_existing_cluster(self) -> bool:
        return False

    def plan(self, _ctx: Context) -> Draft:
        outcome = self.make_plan()
        if isinstance(outcome, TaskError):
            raise outcome
        return Draft(outcome, preflight=(), recheck=())


def context(client: Any, state: Observed | None = None, options: Spec | None = None, **call: Any) -> Context:
    """Return the context of a run that has already observed the cluster.

    Args:
        options: The options of the cluster.
        call: Fields of the ModuleCall.
    """
    wanted = options or spec()
    observed = live(options=options) if state is None else state
    ctx = Context(client, wanted, observed, ModuleCall(**{"who": "ann", "run_id": "r1", **call}))
    existing = [(kind, name) for kind, by_name in observed.objects.items() for name in by_name]
    ctx.current_steps = [removal_step("all", existing)]  # for tests that call only a part of a step
    return ctx


def lose_lock(ctx: Context, find_taker: Callable[[], str]) -> None:
    """Give the run a lock that is lost as soon as the function names another run."""
    ctx.guard._lock = Mock(read_who_took_lock_away=find_taker)


def run_once(
    client: Any, task_class: type[Task] = ClusterTask, options: dict[str, Any] | None = None, **arguments: Any
) -> dict[str, Any]:
    """Run a task on the cluster db/kw, and return its result.

    Args:
        arguments: Fields of the ModuleCall (who, run_id, check, seconds, again, handover), and arguments of the task.
    """
    fields = {name: arguments.pop(name) for name in list(arguments) if name in ModuleCall.__dataclass_fields__}
    call = ModuleCall(**{"who": "ann", "run_id": f"r{next(_numbers)}", **fields})
    return run_task(task_class({**KW, "confirm": KW["name"], **(options or {})}, **arguments), client, call)


def failure(function: Callable[..., Any], *args: Any, **kwargs: Any) -> TaskError:
    """Call a function, and return the TaskError that it raises."""
    with pytest.raises(TaskError) as error:
        function(*args, **kwargs)
    check_resumable(error.value)
    return error.value


def list_printed_options(message: str) -> list[dict[str, Any]]:
    """Return the options of each command in a message."""
    commands = (re.findall(r"-e kaiwudb_(\w+)=(\S+)", text) for text in message.split("ansible-playbook")[1:])
    return [{name: value == "true" or value for name, value in options} for options in commands]


def run_in_calls(
    client: Any,
    task_class: type[Task] = ClusterTask,
    options: dict[str, Any] | None = None,
    *,
    seconds: float,
    **arguments: Any,
) -> tuple[dict[str, Any], int]:
    """Run a task in short module calls, as over a remote connection. Return its result and the number of calls."""
    handover, run_id = None, f"r{next(_numbers)}"
    for calls in range(1, 400):
        received = Handover.from_dict(json.loads(json.dumps(handover)))
        result = run_once(
            client, task_class, options, seconds=seconds, again=True, run_id=run_id, handover=received, **arguments
        )
        handover = result.get("handover")
        if handover is None:
            return result, calls
    raise AssertionError("the run does not end")


@contextlib.contextmanager
def killed(world: Client, at: int = 0, *, before: bool = False, after: str | Callable[[], bool] = "") -> Iterator[None]:
    """Kill the run inside the block right after a write, or before it. Then let the world work again.

    Args:
        at: The number of the write.
        after: Instead of a number, kill the run before the first write after this is true. A text stands for a write
            that begins with it.
    """
    world.write_count, world.kill_at, world.kill_before = 0, at, before or bool(after)
    previous_hook, written = world.after_request, len(world.writes)

    def arm_kill() -> None:
        is_due = after() if callable(after) else any(write.startswith(after) for write in world.writes[written:])
        world.kill_at = world.kill_at or (world.write_count + 1 if is_due else 0)

    if after:
        world.after_request = arm_kill
    with pytest.raises(Killed):
        yield
    world.was_killed, world.kill_at, world.after_request = False, 0, previous_hook


@contextlib.contextmanager
def refused(reason: str, pattern: str = "", *, untouched: World | None = None, **facts: Any) -> Iterator[None]:
    """Check that the block raises a TaskError with this reason and these facts.

    Args:
        pattern: A regular expression for the message, if the facts are not specific enough.
        untouched: A world to which nothing must have been written.
    """
    with pytest.raises(TaskError, match=pattern or None) as error:
        yield
    check_resumable(error.value)
    assert error.value.reason == reason
    assert {name: error.value.facts.get(name) for name in facts} == facts
    assert untouched is None or untouched.writes == []
