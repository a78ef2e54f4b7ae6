# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""This release completes runs of earlier releases that were killed at any write, with the rights of their account.

tests/tools/record_states.py has recorded the states. Those in *.clusters.json.gz are from real clusters.
"""

import gzip
import json
import re
from functools import cache

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import (
    FORMAT,
    Journal,
    convert_earlier_journal,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.snapshot import Snapshot
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner

from tests.support.cluster.living_world import BEFORE_NEW_ROWS, LivingWorld, as_if_connected
from tests.support.cluster.released_clusters import RELEASED
from tests.support.cluster.runs import failure
from tests.support.cluster.snapshot_world import SnapshotWorld
from tests.support.cluster.stories import IMAGE, Command
from tests.support.cluster.story_runs import STORY_BY_NAME, run_story_command
from tests.support.cluster.world import use_fake_clock
from tests.support.samples import sample_cases
from tests.tools import interface
from tests.tools.record_states import record_story, result_keys

# Stories that restart or delete pods.
RESTARTING_STORIES = ("upgrade", "canary", "upgrade_that_fails", "options", "lost_node", "lost_disk", "drain", "remove")
# Stories after whose end the cluster needs no further change.
SETTLING_STORIES = ("create", "create_secure", "scale_out", "scale_in", "upgrade", "options")


def read_recorded_states():
    """Yield all recorded states with their releases."""
    for path in sorted(RELEASED.glob("*.json.gz")):
        release = path.name.removesuffix(".json.gz").rpartition(".")[0]
        known = json.loads(gzip.decompress(path.read_bytes()))
        for number, state in enumerate(known["states"]):
            name = f"{path.name.removesuffix('.json.gz')}-{state['story']}-{number}-{state['ended']}"
            yield pytest.param(release, known["objects"], state, id=name)


@pytest.mark.parametrize("release", sorted(path.stem for path in RELEASED.glob("*.json")))
def test_journals_of_an_earlier_release_are_written_as_they_were_read(release):
    """Only the first format is converted, and records that the release did not know are added as empty ones."""
    paths = [*RELEASED.glob(f"{release}.*.gz"), *RELEASED.glob(f"{release}/*.gz")]
    content = b"".join(gzip.decompress(path.read_bytes()) for path in paths)
    texts = set(map(json.loads, re.findall(rb'"journal": ?("(?:[^"\\]|\\.)*")', content)))
    assert texts
    for text in texts:
        journal = Journal.from_configmap({"data": {"journal": text}})
        empty = {name: {} for name in vars(journal)} | {"unchecked": []}
        expected = empty | convert_earlier_journal(json.loads(text)) | {"format": FORMAT}
        for operation in (expected["operation"], *expected["history"]):
            operation.pop("at_step", None)  # only the first release wrote these two
            operation.pop("node", None)
        assert journal.to_configmap_data() == {"journal": json.dumps(expected, sort_keys=True)}
        if journal.snapshot:
            assert Snapshot.from_journal(journal.snapshot).to_journal() == journal.snapshot


@cache
def read_rights_of_release(release):
    """Return the rights that the example role of that release grants."""
    promised = interface.read_snapshot(RELEASED / f"{release}.json")["interface"]
    granted = ((entry.split(" ")[2], facts["verbs"]) for entry, facts in promised.items() if entry.startswith("right "))
    return {f"{what} {verb}" for what, verbs in granted for verb in verbs}


def restore_world(release, objects, state, monkeypatch):
    """Return the world as that release has left it, with the rights of an account from that release."""
    saved_objects = {name: objects[number] for name, number in state["world"]["objects"].items()}
    world = LivingWorld.from_state(use_fake_clock(monkeypatch), {**state["world"], "objects": saved_objects})
    world.rights = read_rights_of_release(release)
    monkeypatch.setattr(QueryRunner, "__call__", as_if_connected(QueryRunner.__call__))
    return world


def is_settled(_release, _objects, state):
    return state["story"] == "settled" or (state["ended"] == "done" and state["story"] in SETTLING_STORIES)


STATES = list(read_recorded_states())


@pytest.mark.parametrize(("release", "objects", "state"), [item for item in STATES if is_settled(*item.values)])
def test_settled_cluster_of_an_earlier_release_needs_no_restart(release, objects, state, monkeypatch):
    """The first run only adds what the earlier release did not have.

    Before 1.6.0, the volumes lack the note of their release.
    Before 1.2.0, there are also a field of the PodDisruptionBudget and a database setting for the ranges of time series.
    The first release 1.0.0 also lacks the connection Secret, and all others before 1.3.0 its key username.
    """
    world = restore_world(release, objects, state, monkeypatch)
    world.rights = None
    expected = ["record"] if release < "1.6" else []
    if release < "1.3":
        expected += ["create/Secret/kw-app" if release == "1.0.0-9442649" else "repair/Secret/kw-app"]
    if release < "1.2":
        expected += ["repair/PodDisruptionBudget/kw-budget", "spread"]
    before = world.uids()
    assert sorted(run_story_command(world, Command())["steps"]) == sorted(expected)
    assert world.uids() == before and run_story_command(world, Command())["steps"] == []


def assert_rolled_back(world, story):
    """Check that a failing upgrade is rolled back to the image from before the earlier release began it."""
    error = failure(run_story_command, world, Command(options={**story.command.options, "on_failure": "rollback"}))
    assert (error.reason, error.facts["rolled_back"]) == (story.fails, True)
    assert world.images() == {IMAGE}


def list_replays():
    """Leave nine of ten killed runs to the thorough tests, because neighbours differ by only one write."""
    usual, thorough = [], []
    for number, item in enumerate(STATES):
        if item.values[2]["ended"] != "killed" or number % 10 == 0:
            usual.append(item)
        else:
            thorough.append(pytest.param(*item.values, id=item.id, marks=pytest.mark.thorough))
    return sample_cases(usual, 40) + thorough


@pytest.mark.parametrize(("release", "objects", "state"), list_replays())
@pytest.mark.subjects("releases")
def test_run_of_an_earlier_release_is_completed(release, objects, state, monkeypatch):
    """A second run writes nothing. Pods restart only if the earlier release had not restarted them."""
    world, story = restore_world(release, objects, state, monkeypatch), STORY_BY_NAME[state["story"]]
    if story.fails:
        assert_rolled_back(world, story)
    before = world.uids()
    for command in [Command()] if story.fails else [story.command, *story.then]:
        result = run_story_command(world, command)
        if command is story.command:
            assert set(state.get("returns", ())) - set(result_keys(result)) == set()
        if command is story.command and (state["ended"] == "done" or story.name not in RESTARTING_STORIES):
            assert [pod for pod, uid in world.uids().items() if before.get(pod, uid) != uid] == []
        world.writes.clear()
        assert run_story_command(world, command)["steps"] == [] and world.writes == []
    has_statefulset = world.has("StatefulSet/kw")
    assert world.ranges_whole() if story.command.kind != "remove" else not (has_statefulset or world.uids())


SNAPSHOTS = [
    pytest.param(path.parent.name, state, id=f"{path.parent.name}-{stage}")
    for path in sorted(RELEASED.glob("*/snapshots.json.gz"))
    for stage, state in json.loads(gzip.decompress(path.read_bytes())).items()
]


@pytest.mark.parametrize(("release", "state"), SNAPSHOTS)
def test_snapshot_of_an_earlier_release_is_rolled_back_from_each_stage(release, state, monkeypatch):
    monkeypatch.setattr(kaiwudb_cluster, "open_newer_rows", lambda _options, ctx: ctx.client.backups)
    world = SnapshotWorld.from_state(use_fake_clock(monkeypatch), state)
    world.rights = read_rights_of_release(release)
    run_story_command(world, Command(options={"image": BEFORE_NEW_ROWS}))
    assert world.images() == {BEFORE_NEW_ROWS}
    assert world.rows == world.acknowledged
    assert not world.is_read_only
    assert world.copies == {}


def test_tool_that_records_states_for_later_releases_still_works(monkeypatch):
    """The tests of later releases need these states, but the tool runs only before a release."""
    states = list(record_story(STORY_BY_NAME["pause"], monkeypatch))
    assert {state["ended"] for state in states[:-1]} == {"killed"} and states[-1]["ended"] == "done"
    assert "steps" in states[-1]["returns"]
