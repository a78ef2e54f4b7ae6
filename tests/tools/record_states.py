# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the Kubernetes objects that this release leaves when it is killed at each of its writes, and when it ends.

    record_states.py NAME    writes tests/fixtures/released/NAME.states.json.gz, NAME/clusters.json.gz and NAME/snapshots.json.gz

The commands are in tests/support/cluster/stories.py. They run on the simulated API server in
living_world.py beside it. To record an earlier release again, use this tool as it was in that release.
"""

from __future__ import annotations

import gzip
import itertools
import json
import sys
from collections.abc import Iterator
from copy import deepcopy
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner

from tests.support.cluster import living_world
from tests.support.cluster.snapshot_world import SnapshotWorld
from tests.support.cluster.stories import CLUSTERS, STORIES, Command, Story
from tests.support.cluster.story_runs import run_story_command
from tests.support.cluster.world import use_fake_clock
from tests.support.failures import Killed

ROOT = Path(__file__).resolve().parents[2]
Result = dict[str, Any]


def result_keys(result: Result) -> list[str]:
    """Return the keys of a result, including those in the descriptions of cluster and plan."""
    nested = (f"{name}.{key}" for name in ("cluster", "plan", "diff") for key in result.get(name) or ())
    return sorted({*result, *nested} - {"carry", "handover"})  # the action plugin removes these two


def record_story(story: Story, monkeypatch: pytest.MonkeyPatch) -> Iterator[Result]:
    """Yield the state after each write of the story's command, and at its end."""
    monkeypatch.setattr(QueryRunner, "__call__", living_world.as_if_connected(QueryRunner.__call__))
    for number in itertools.count(1):
        world = living_world.LivingWorld(use_fake_clock(monkeypatch), **story.world)
        story.before(world)
        world.write_count, world.writes, world.kill_at = 0, [], number
        try:
            outcome, keys = "done", result_keys(run_story_command(world, story.command))
        except Killed:
            outcome, keys = "killed", []
        except TaskError as error:
            if error.reason != story.fails:
                raise
            outcome, keys = error.reason, []
        last_write = "".join(world.writes[-1:])
        yield {"story": story.name, "ended": outcome, "after": last_write, "returns": keys, "world": world.state()}
        if outcome != "killed":
            return


def record_cluster(options: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> Result:
    """Return the options and the state of a new cluster, without the archives of the backup program."""
    monkeypatch.setattr(QueryRunner, "__call__", living_world.as_if_connected(QueryRunner.__call__))
    world = living_world.LivingWorld(use_fake_clock(monkeypatch), empty=True)
    claim = {"spec": {"accessModes": ["ReadWriteMany"]}, "status": {"phase": "Bound"}}
    world.put({"kind": "PersistentVolumeClaim", "metadata": {"name": "backups", "namespace": "db"}, **claim})
    run_story_command(world, Command(options=options))
    for item in world.objects.values():
        item.pop("binaryData", None)
    return {"options": options, "world": world.state()}


def record_snapshots(monkeypatch: pytest.MonkeyPatch) -> Result:
    """Return the first state with each stage of a snapshot, from the upgrade to the end of its rollback."""
    monkeypatch.setattr(kaiwudb_cluster, "open_newer_rows", lambda _options, ctx: ctx.client.backups)
    world = SnapshotWorld(use_fake_clock(monkeypatch))
    states: Result = {}

    def record_new_stage() -> None:
        stage = world.journal.snapshot.get("stage")
        if stage and stage not in states:
            states[stage] = deepcopy(world.state())

    world.after_request = record_new_stage
    run_story_command(world, Command(options={"image": living_world.NEW_ROWS, "upgrade_snapshot": True}))
    run_story_command(world, Command(options={"image": living_world.BEFORE_NEW_ROWS}))
    return states


def write_compressed(name: str, content: Result) -> None:
    path = ROOT / f"tests/fixtures/released/{name}.json.gz"
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(gzip.compress(json.dumps(content, default=sorted).encode(), mtime=0))
    print(f"{path}: {path.stat().st_size} bytes")


def write_fixture(name: str, states: list[Result]) -> None:
    """Write the fixture. Objects that several states have in common are stored once."""
    texts: dict[str, int] = {}
    for state in states:
        serialized = {key: json.dumps(item, sort_keys=True) for key, item in state["world"]["objects"].items()}
        state["world"]["objects"] = {key: texts.setdefault(text, len(texts)) for key, text in serialized.items()}
    write_compressed(name, {"objects": [json.loads(item) for item in texts], "states": states})


if __name__ == "__main__":
    with pytest.MonkeyPatch.context() as patch:
        write_fixture(f"{sys.argv[1]}.states", [state for story in STORIES for state in record_story(story, patch)])
        clusters = {name: record_cluster(options, patch) for name, options in CLUSTERS.items()}
        write_compressed(f"{sys.argv[1]}/clusters", clusters)
        write_compressed(f"{sys.argv[1]}/snapshots", record_snapshots(patch))
