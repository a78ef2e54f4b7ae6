# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The store identity (which node's data a volume has): its format, when and how it is recorded, and the start mode
file beside it.
"""

import itertools
import json
import re
import subprocess
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Trait
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.identity import (
    plan_store_identity_corrections,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import LAST_RELEASE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import (
    EMPTY,
    MISSING,
    UNKNOWN,
    StoreIdentity,
    find_reuse_obstacle,
    identity_from_annotations,
    parse_identity,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.store_files import IDENTITY_FILE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    RETIRED,
    claim,
    ids,
    journal_during,
    live,
    plan,
    pod,
    removed_row,
    row,
    spec,
    volume,
)
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context, refused, run_once
from tests.support.cluster.single_steps import THREE_ROWS
from tests.support.cluster.volume_factories import DYNAMIC, PV, PVC
from tests.support.cluster.world import World

KEY = "kaiwudb.kubernetes/fingerprint"
OTHER = "a2f83b2b-0cd3-403f-b4cf-eee9dd8ca59a"
MINE = StoreIdentity(ID, 4, 4, 3, "db/kw", "2026-11-23T09:00:00Z")


def identity_annotations(ordinal, node):
    return {KEY: StoreIdentity(ID, node, node, ordinal, "db/kw", "2026-11-23T09:00:00Z").to_json()}


def test_store_identity_is_read_back_unchanged():
    assert parse_identity(MINE.to_json()) == MINE
    assert StoreIdentity(ID).to_json() == f'{{"cluster_id": "{ID}", "format": 1}}', "other text would be rewritten"
    assert identity_from_annotations(volume(3, **identity_annotations(3, node=4))) == MINE


def test_store_identity_in_a_newer_format_is_refused():
    later = json.dumps({**json.loads(MINE.to_json()), "format": 2})
    with refused("format", "format 2"):
        identity_from_annotations(volume(3, **{KEY: later}))


@pytest.mark.parametrize("text", [None, "", "nonsense", "[]", "null", "{}", '{"cluster_id": 7}', '"x"'])
def test_invalid_store_identity_is_ignored(text):
    assert parse_identity(text) is None


def test_field_of_the_wrong_type_in_a_store_identity_is_ignored():
    assert parse_identity(json.dumps({"cluster_id": ID, "node_id": "4", "since": 3, "more": 1})) == StoreIdentity(ID)


def test_store_identity_of_an_earlier_version_is_read():
    old = {"kaiwudb.kubernetes/cluster-id": ID, "kaiwudb.kubernetes/store": "node 4"}
    assert identity_from_annotations(volume(3, **old)) == StoreIdentity(ID, 4)
    assert identity_from_annotations(volume(3, **{**old, "kaiwudb.kubernetes/store": "nonsense"})) == StoreIdentity(ID)
    assert identity_from_annotations(volume(3, **{**old, KEY: "nonsense"})) == StoreIdentity(ID, 4)
    for empty in (volume(3), None, {"metadata": {"annotations": None}}):
        assert identity_from_annotations(empty) is None


def test_message_about_a_store_names_its_cluster_node_and_pod():
    assert str(MINE) == f"the data of node 4 of cluster {ID} (db/kw-3, since 2026-11-23T09:00:00Z)"
    assert str(StoreIdentity(ID, 4)) == f"the data of node 4 of cluster {ID}"
    assert str(StoreIdentity(ID, cluster="db/kw")) == f"a volume of cluster {ID} (db/kw)"
    assert str(StoreIdentity(ID)) == f"a volume of cluster {ID}"


def test_time_and_store_id_are_kept_only_from_a_record_of_the_same_store():
    assert StoreIdentity(ID, 4).merge_with_recorded(MINE, "now") == StoreIdentity(ID, 4, 4, since=MINE.since)
    assert StoreIdentity(ID, 5).merge_with_recorded(MINE, "now") == StoreIdentity(ID, 5, since="now")


@pytest.mark.parametrize(
    ("found", "noted", "cluster", "left", "reason"),
    [
        (MINE.to_json(), MINE, ID, (), ""), (MINE.to_json(), None, ID, (), ""), (MINE.to_json(), StoreIdentity(ID, 9), ID, (), ""),
        (MINE.to_json(), MINE, ID, (9,), ""), (MINE.to_json(), MINE, ID, (4,), "store_retired"), (MINE.to_json(), MINE, None, (), ""),
        (MINE.to_json(), MINE, OTHER, (), "store_foreign"), (MINE.to_json(), None, None, (), "store_foreign"),
        (StoreIdentity(OTHER, 4).to_json(), MINE, ID, (), "store_foreign"), (UNKNOWN, MINE, ID, (), ""), (UNKNOWN, None, ID, (), ""),
        ("nonsense", MINE, ID, (), ""), (EMPTY, MINE, ID, (), "store_missing"), (MISSING, MINE, ID, (), "store_missing"),
        (EMPTY, None, ID, (), ""), (MISSING, StoreIdentity(ID), ID, (), ""),
    ],
)  # fmt: skip
def test_store_is_not_reused_if_it_is_missing_foreign_or_of_a_removed_node(found, noted, cluster, left, reason):
    said = find_reuse_obstacle(found, noted, cluster, left)
    assert said[0] == reason and bool(said[1]) is bool(reason)
    if reason == "store_foreign":
        assert str(parse_identity(found)) in said[1], "its origin"


@pytest.mark.parametrize("there", ["", "start-single-replica"])
def test_store_identity_is_written_to_its_file_and_an_existing_start_mode_file_is_kept(tmp_path, there):
    """One file has the start mode of the store, the other one its identity."""
    mode, mine = tmp_path / "kwbase.start_mode", tmp_path / IDENTITY_FILE
    if there:
        mode.write_text(there, encoding="utf-8")
    for start in ("", "start"):
        argv = ["/bin/sh", "-c", identity._WRITE_STORE_FILES, "sh", start, mode, MINE.to_json(), mine]
        subprocess.run(argv, check=True)
        assert (mode.read_text(encoding="utf-8") if mode.exists() else "") == (there or start)
        assert parse_identity(mine.read_text(encoding="utf-8")) == MINE
    assert {path.name for path in tmp_path.iterdir()} == {mode.name, mine.name}


def test_store_identity_is_corrected_if_the_pod_joined_with_a_new_node_id():
    """The volume was emptied, and its pod joined as another node. The plan only updates the record."""
    noted = volume(2, uid="claim-2", **identity_annotations(2, node=3), **{LAST_RELEASE: "3.2.1"})
    assert ids(plan(live(extra=[noted]))) == []
    found = plan(live(extra=[noted], nodes=[row(1, 0), row(2, 1), removed_row(3, 2), row(7, 2)]))
    assert (
        ids(found) == ["record"]
        and found.steps[0].operation == "reconfigure"
        and not found.steps[0].has(Trait.DISRUPTIVE)
    )
    assert re.findall(r"node \d", found.steps[0].title) == ["node 7", "node 3"] and found.steps[0].local
    dead = [row(1, 0), row(2, 1), removed_row(3, 2, is_decommissioning=False), row(7, 2, is_live=False)]
    assert "record" not in ids(plan(live(extra=[noted], nodes=dead))), "only one that lives"
    assert ids(plan(live(options=spec(**DYNAMIC), extra=[claim(2, **identity_annotations(2, node=9))]))) == ["record"]


@pytest.mark.parametrize("notes", [{}, identity_annotations(2, node=None), {"kaiwudb.kubernetes/cluster-id": ID}])
def test_missing_store_identity_is_recorded(notes):
    """For example, `kubectl scale` created the pod."""
    local, dynamic = volume(2, uid="claim-2", **notes), claim(2, **notes)
    for state in (live(extra=[local]), live(options=spec(**DYNAMIC), extra=[dynamic])):
        found = plan(state)
        assert ids(found) == ["record"] and "node 3" in found.steps[0].title
    assert ids(plan(live(extra=[volume(2, uid="claim-2", **RETIRED, **notes)]))) == [], "never one that was given up"
    replaced = live(extra=[local], journal=replace(JOURNAL, replacing={"kw-2": {}}))
    assert plan_store_identity_corrections(spec(), replaced) == [], "its replacement does it"


WITHOUT_NODE_ID = volume(2, uid="claim-2", **identity_annotations(2, node=None))


def test_resumed_scale_out_needs_no_extra_step_to_record_the_store_identity():
    """The run may not be allowed to do the separate step."""
    state = live(extra=[WITHOUT_NODE_ID], journal=journal_during("scale_out", "scale_out/kw-2"))
    assert ids(plan(state)) == ["scale_out/kw-2"]
    assert ids(plan(state, replicas=4)) == ["scale_out/kw-2", "volume/kw-3", "scale_out/kw-3"]


def test_store_identity_is_recorded_only_after_the_node_has_joined():
    """Until then, the address of the pod may still belong to the previous node."""
    pods = [pod(0), pod(1), pod(2, ready=False)]
    unready, unknown = live(extra=[WITHOUT_NODE_ID], pods=pods), live(extra=[WITHOUT_NODE_ID], nodes=THREE_ROWS[:2])
    for state in (unready, unknown):
        assert plan_store_identity_corrections(spec(), state) == [] and ids(plan(state)) == ["settle", "record"]
    assert "kw-2" in plan(unready).steps[1].title
    assert ids(plan(live(pods=pods))) == ["settle"], "what is noted stays"


def test_store_identity_of_a_manually_added_pod_is_recorded_once(clock):
    """The run also creates its volume. The next run writes nothing."""
    world = World(clock, replicas=4, workers=5, ranges=0)
    del world["PersistentVolumeClaim/datadir-kw-3"]["metadata"]["annotations"]
    del world.objects["PersistentVolume", "db.kw-3"], world.objects["Pod", "kw-3"]
    del world.engine[world.stores.pop("w4:/var/lib/kaiwudb/db.kw-3")]
    world["PersistentVolumeClaim/datadir-kw-3"]["status"] = {"phase": "Pending"}
    world.settle()

    assert run_once(world)["steps"] == ["volume/kw-3", "settle", "record"]
    for kind in ("PersistentVolumeClaim/datadir-kw-3", "PersistentVolume/db.kw-3"):
        mark = identity_from_annotations(world[kind])
        assert mark is not None and mark.node_id == world.node_id_on(3)
        assert world.beside["w4:/var/lib/kaiwudb/db.kw-3"] == mark.to_json()
    world.writes.clear()
    assert run_once(world)["steps"] == [] and world.writes == []


def context_and_client(*objects, answer=None, annotations=None, **state):
    """Return a context, and a server with three claims and volumes. Commands in pods end with `answer`."""
    volumes = [make(number, **(annotations or {})) for number in range(3) for make in (claim, volume)]
    client = Client(Clock(), *volumes, *objects)
    client.on_exec = Mock(side_effect=itertools.repeat(answer or ExecResult(0, "", "")))
    ctx = context(client, live(**state))
    ctx.engine = Mock(["run_query"])
    ctx.engine.run_query.return_value = [{"node_id": str(node), "store_id": str(node + 10)} for node in range(1, 5)]
    return ctx, client


def commands_by_pod(client):
    return dict(call.args for call in client.on_exec.call_args_list)


def recorded_identities(client, ordinal):
    keys = (PVC, f"datadir-kw-{ordinal}"), (PV, f"db.kw-{ordinal}")
    return [identity_from_annotations(client.objects[key]) for key in keys]


def test_identity_file_is_written_before_claim_and_volume_are_annotated():
    ctx, client = context_and_client()
    identity.record_store_identities(ctx)
    on_claim, on_volume = recorded_identities(client, 1)
    assert on_claim == on_volume and on_claim.since
    assert (on_claim.cluster_id, on_claim.node_id, on_claim.store_id, on_claim.ordinal) == (ID, 2, 12, 1)
    assert list(commands_by_pod(client)) == ["kw-0", "kw-1", "kw-2"]
    argv = commands_by_pod(client)["kw-1"]
    assert argv[:4] == ["timeout", "-s", "KILL", "10"]
    assert argv[-1] == f"/kaiwudb/deploy/kaiwudb-container/{IDENTITY_FILE}"
    assert parse_identity(argv[-2]) == on_claim, "an argument, never part of the script"
    order = [verb for verb, _kind, name in client.sent if name in ("kw-0", "datadir-kw-0", "db.kw-0") and verb != "get"]
    assert order == ["exec", "patch", "patch"]


def test_recording_of_store_identities_also_writes_a_missing_start_mode_file():
    """Without this file, the database does not start again. Only the running database knows the mode."""
    ctx, client = context_and_client(nodes=[row(1, 0, start_mode="start"), row(2, 1), row(3, 2, start_mode="start")])
    identity.record_store_identities(ctx)
    file = "/kaiwudb/deploy/kaiwudb-container/kwbase.start_mode"
    assert [argv[-4:-2] for argv in commands_by_pod(client).values()] == [["start", file], ["", file], ["start", file]]


def test_pod_on_the_wiped_volume_of_a_removed_node_can_restart(clock):
    """The database confuses the new node with the removed one, and does not store the start mode."""
    world = World(clock, replicas=4, workers=5)
    for count in (3, 4):
        run_once(world, options={"replicas": count, "volumes": "wipe"})
    assert world.node_id_on(3) == 5
    world.delete("Pod", "kw-3", "db")
    assert world.node_id_on(3) == 5


def test_no_store_identity_is_recorded_if_the_start_mode_file_cannot_be_written(tmp_path):
    """So the next run tries again."""
    nowhere = [str(tmp_path / "gone" / name) for name in ("kwbase.start_mode", IDENTITY_FILE)]
    argv = ["/bin/sh", "-c", identity._WRITE_STORE_FILES, "sh", "start", nowhere[0], MINE.to_json(), nowhere[1]]
    ran = subprocess.run(argv, capture_output=True, text=True, check=False)
    ctx, client = context_and_client(answer=ExecResult(ran.returncode, ran.stdout, ran.stderr))
    with refused("start_mode", r"kwbase\.start_mode"):
        identity.record_store_identities(ctx)
    assert recorded_identities(client, 0) == [None, None]


@pytest.mark.parametrize("broken", [ExecResult(137, "", ""), KubeError(0, "ExecCut", "the stream ended")])
def test_volume_is_not_annotated_if_writing_the_identity_file_is_interrupted(broken):
    ctx, client = context_and_client(answer=broken)
    with pytest.raises(KubeError):
        identity.record_store_identities(ctx)
    assert recorded_identities(client, 0) == [None, None]


def test_recording_an_unchanged_store_identity_writes_nothing():
    ctx, client = context_and_client()
    identity.record_store_identities(ctx)
    client.writes.clear()
    ctx.engine.run_query.side_effect = EngineError("cut", "no answer")
    identity.record_store_identities(ctx)
    assert client.writes == [] and client.on_exec.call_count == 3, "only those of the first recording"


def test_store_annotation_of_an_earlier_version_is_replaced():
    old = {"kaiwudb.kubernetes/cluster-id": ID, "kaiwudb.kubernetes/store": "node 1"}
    ctx, client = context_and_client(annotations=old)
    identity.record_store_identities(ctx)
    notes = client.objects["PersistentVolume", "db.kw-0"]["metadata"]["annotations"]
    assert "kaiwudb.kubernetes/store" not in notes and notes["kaiwudb.kubernetes/cluster-id"] == ID


def test_store_identity_is_kept_if_the_database_does_not_know_the_pod():
    noted = volume(2, **identity_annotations(2, node=3))
    ctx, client = context_and_client(noted, nodes=THREE_ROWS[:2])
    identity.record_store_identities(ctx)
    assert [item.store_id for item in recorded_identities(client, 0)] == [11, 11]
    assert recorded_identities(client, 2)[1] == identity_from_annotations(noted)


@pytest.mark.parametrize(
    "broken", [ExecResult(1, "", "Read-only file system"), KubeError(500, "ExecFailed", "no such file")]
)
def test_unwritable_identity_file_is_reported_and_the_run_continues(broken):
    ctx, client = context_and_client(answer=broken)
    identity.record_store_identities(ctx)
    assert recorded_identities(client, 0)[1] is not None
    assert len([line for line in ctx.handover.lines if re.search("Read-only|no such file", line)]) == 3


def test_store_identity_is_not_recorded_without_a_cluster_id():
    ctx, client = context_and_client(journal=Journal())
    identity.record_store_identities(ctx)
    assert client.sent == []
    identity.record_store_identities(ctx, OTHER)
    assert recorded_identities(client, 0)[0].cluster_id == OTHER
