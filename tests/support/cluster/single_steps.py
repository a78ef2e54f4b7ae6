# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Contexts and engines for tests of single steps and waits."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.waiting import wait_until_done
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import EngineHealth
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import directories
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover, ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import parse
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES

from tests.support.answers import take_next_answer
from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    NAMES,
    engine_health,
    journal_during,
    live,
    pod,
    row,
    spec,
    spec_for,
)
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context as run_context
from tests.support.cluster.runs import removal_step


class ContextWithFixedEngine(Context):
    """A context whose engine returns the rows and the health that the test provides."""

    fixed_health: EngineHealth | None = None
    rows: Any = None

    def refresh_observed_state(self) -> Observed:
        self.refresh_objects()
        return self.refresh_database_nodes()

    def refresh_database_nodes(self) -> Observed:
        self.refresh_pods()
        self.observed = replace(self.observed, nodes=self.rows)
        return self.observed

    def read_health(self) -> EngineHealth | None:
        return self.fixed_health


def existing_objects(state: Observed) -> list[Any]:
    """Return all objects of this state, with its namespace and journal."""
    namespace = {"kind": "Namespace", "metadata": {"name": "db"}}
    journal = manifests.build_journal_configmap(NAMES, state.journal.to_configmap_data())
    objects = [item for kinds in state.objects.values() for item in kinds.values()]
    return [namespace, *objects, *([journal] if state.journal != Journal() else [])]


def context_and_server(
    state: Observed, clock: Clock, *extra: Any, **options: Any
) -> tuple[ContextWithFixedEngine, Client]:
    """Return a context and a server with the objects of this state.

    Args:
        extra: Additional objects on the server.
    """
    client = Client(clock, *existing_objects(state), *extra)
    wanted = spec_for(state, **options) if state.options_in_force else spec(**options)
    ctx = ContextWithFixedEngine(client, wanted, PROFILES["kwdb"], ModuleCall("ann", "r1"))  # type: ignore[arg-type]
    ctx.observed, ctx.rows = state, state.nodes
    ctx.current_steps = [removal_step("all", client.objects)]  # for tests that call only a part of a step
    return ctx, client


def run_script(
    action: str, directory: Path, suffix: str = "s", before: str = "", *, mounted: bool = False
) -> tuple[int, str]:
    """Run the script of a helper pod on this machine. Return its exit code, and its message or output.

    Args:
        before: Shell code to run first, for example to let commands fail.
        mounted: Whether a disk is mounted at the directory itself.
    """
    message, mounts = directory.parent / "message", directory.parent / "mountinfo"
    script = before + directories.SCRIPTS[action].replace("/dev/termination-log", str(message))
    if mounted:
        points = ("/ /", f"{directory} /elsewhere", f"/ {directory}")
        mounts.write_text("".join(f"1 0 8:0 {point} rw - ext4 /dev/sda rw\n" for point in points))
        script = script.replace(directories.MOUNTS, str(mounts))
    command = ["/bin/sh", "-c", script, "sh", str(directory), suffix]
    process = subprocess.run(command, capture_output=True, text=True, timeout=10, check=False)
    return process.returncode, (message.read_text() if message.exists() else process.stdout).strip()


def helper_pod(name: str, **labels: str) -> dict[str, Any]:
    """Return a helper pod with this name. `labels` replace some of its labels."""
    manifest = pod(0)
    labels = {**NAMES.labels, "app.kubernetes.io/component": "volume", **labels}
    manifest["metadata"] = {"name": name, "namespace": "db", "uid": "old", "labels": labels}
    manifest["spec"]["containers"][0]["command"] = ["/bin/sh"]
    return manifest


STORE = {"kaiwudb.kubernetes/fingerprint": json.dumps({"cluster_id": ID, "node_id": 4})}
THREE_ROWS = [row(number + 1, number) for number in range(3)]
FIVE_TO_THREE = replace(journal_during("scale_in", "scale_in/kw-4"), leaving={"pods": ["kw-3", "kw-4"], "replicas": 3})


class Engine:
    """An engine whose nodes always hold the same number of replicas.

    It records the node ids of each decommission command, and those that were recommissioned.
    """

    profile = PROFILES["kwdb"]

    def __init__(self, left: int = 7) -> None:
        self.left, self.decommissioned, self.recommissioned = left, list[list[int]](), list[int]()

    def read_decommission_state(self, node_id: int) -> tuple[bool, list[int]]:
        return any(node_id in ids for ids in self.decommissioned), list(range(self.left))

    def decommission(self, ids: list[int], **_options: Any) -> parse.DecommissionReport:
        self.decommissioned.append(ids)
        return parse.DecommissionReport(self.left, not self.left)

    def recommission(self, ids: list[int]) -> None:
        self.recommissioned += ids

    def read_cluster_id(self, _pod: str = "") -> str:
        return ID

    def run_queries(self, *statements: str) -> list[list[Any]]:
        return [[] for _statement in statements]

    def read_settings(self, _names: Any) -> dict[str, str]:
        return {}

    def run_query(self, _statement: str, _pod: str | None = None) -> list[Any]:
        return []


class Settings:
    """An engine with these cluster settings.

    Args:
        past: The seconds since a setting was changed, `default` if it never was, or `broken` to let requests fail.
    """

    profile = PROFILES["kwdb"]

    def __init__(self, values: dict[str, str], past: str | None = None) -> None:
        self.values, self.past, self.asked = values, past, list[str]()

    def run_query(self, statement: str, _pod: str | None = None) -> list[dict[str, str | None]]:
        if "TS_RANGE" in statement or "kwdb_streams" in statement:
            return []
        if self.past == "broken":
            raise EngineError("sql", "relation does not exist")
        return [] if self.past == "default" else [{"past": self.past}]

    def read_settings(self, names) -> dict[str, str]:
        return {name: self.values[name] for name in names if name in self.values}

    def read_setting(self, name: str) -> str:
        self.asked.append(name)
        return self.values.get(name, "")

    def run_sql_in_pod(self, statement: str, *, repeatable: bool) -> None:
        """Record a SET or RESET statement, whose response may be lost."""
        assert repeatable
        self.asked.append(statement)
        if self.past == "broken":
            raise EngineError("cut", "the stream ended")


def context_with_settings(
    state: Observed,
    *,
    health: EngineHealth | None = None,
    settings: dict[str, str] | None = None,
    setting_age: str | None = "86400",
    **options: Any,
) -> Context:
    """Return the context of a run with these options on this cluster."""
    ctx = run_context(Client(Clock()), state, spec_for(state, **options))
    ctx.engine = Settings(settings or {}, setting_age)  # type: ignore[assignment]
    ctx.read_health = lambda: health or engine_health()  # type: ignore[method-assign]
    return ctx


NOT_YET = Verdict.not_yet("pod kw-2 is Pending", pod="kw-2")


def context(
    clock: Clock,
    *,
    journal: Journal = JOURNAL,
    seconds: float | None = None,
    handover: Handover | None = None,
    **options: Any,
) -> tuple[Context, Client]:
    """Return the context and client of a call.

    Args:
        handover: The handover of the previous call. It is converted to JSON and back, as between two calls of a module.
    """
    client = Client(clock)
    handed = Handover.from_dict(json.loads(json.dumps(handover.to_dict())) if handover else None)
    ctx = Context(
        client, spec(**options), live(journal=journal), ModuleCall("ann", "r1", seconds=seconds, handover=handed)
    )
    return ctx, client


def in_turn(*answers: Any) -> Any:
    """Return a function that returns these verdicts or gates one after the other. The last one repeats."""
    pending = list(answers)
    return lambda: take_next_answer(pending)


def wait(ctx, *verdicts, **how):
    """Wait with a check that returns these verdicts one after the other. The last one repeats."""
    wait_until_done(ctx, in_turn(*verdicts), "upgrade/kw-2", **how)


def run_start_command(command: list[str], env: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    """Run the command of a database container on this machine, and end the loops that it leaves in the background."""
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=env, stdout=pipe, stderr=pipe, text=True, start_new_session=True) as process:
        try:
            process.wait(timeout=60)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        output, errors = process.communicate(timeout=60)
    return subprocess.CompletedProcess(command, process.returncode, output, errors)
