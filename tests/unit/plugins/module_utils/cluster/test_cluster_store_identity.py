# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The store identity (which node's data a volume has): its format, when and how it is recorded, and the start mode
file beside it.
"""

import json
import re
import subprocess
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.identity import (
    plan_store_identity_corrections,
)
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

from .factories import (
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
    statefulset,
    volume,
)
from .fakes import Clock
from .runs import context, refused, run_once
from .single_steps import Server
from .world import World

KEY = "kaiwudb.kubernetes/fingerprint"
OTHER = "a2f83b2b-0cd3-403f-b4cf-eee9dd8ca59a"
MINE = StoreIdentity(ID, 4, 4, 3, "db/kw", "2026-11-23T09:00:00Z")


def identity_annotations(ordinal=3, cluster=ID, node=4, **more):
    return {KEY: StoreIdentity(cluster, node, node, ordinal, "db/kw", "2026-11-23T09:00:00Z").to_json(), **more}


def cluster_with_provisioned_claims(*claims):
    """Return a cluster with these claims of a storage class."""
    return live(options=spec(storage="dynamic"), extra=claims)


def test_store_identity_is_read_back_unchanged():
    assert parse_identity(MINE.to_json()) == MINE
    assert StoreIdentity(ID).to_json() == f'{{"cluster_id": "{ID}", "format": 1}}', (
        "another text would be written again"
    )
    assert identity_from_annotations(volume(3, **identity_annotations())) == MINE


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
def test_store_identity_prevents_reuse_if_data_is_missing_or_of_another_cluster_or_a_removed_node(
    found, noted, cluster, left, reason
):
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
        subprocess.run(
            ["/bin/sh", "-c", identity._WRITE_STORE_FILES, "sh", start, mode, MINE.to_json(), mine], check=True
        )
        assert (mode.read_text(encoding="utf-8") if mode.exists() else "") == (there or start)
        assert parse_identity(mine.read_text(encoding="utf-8")) == MINE
    assert {path.name for path in tmp_path.iterdir()} == {mode.name, mine.name}


def test_store_identity_is_corrected_if_the_pod_joined_with_a_new_node_id():
    """The volume was emptied, and its pod joined as another node. The plan only updates the record."""
    noted = volume(2, uid="claim-2", **identity_annotations(2, node=3))
    assert ids(plan(live(extra=[noted]))) == []
    found = plan(live(extra=[noted], nodes=[row(1, 0), row(2, 1), removed_row(3, 2), row(7, 2)]))
    assert ids(found) == ["record"] and found.steps[0].operation == "reconfigure" and not found.steps[0].is_disruptive
    assert re.findall(r"node \d", found.steps[0].title) == ["node 7", "node 3"] and found.steps[0].local
    dead = live(
        extra=[noted],
        nodes=[row(1, 0), row(2, 1), removed_row(3, 2, is_decommissioning=False), row(7, 2, is_live=False)],
    )
    assert "record" not in ids(plan(dead)), "only one that lives"
    dynamic = cluster_with_provisioned_claims(claim(2, **identity_annotations(2, node=9)))
    assert ids(plan(dynamic)) == ["record"]


@pytest.mark.parametrize("notes", [{}, identity_annotations(2, node=None), {"kaiwudb.kubernetes/cluster-id": ID}])
def test_missing_store_identity_is_recorded(notes):
    """For example, `kubectl scale` created the pod."""
    local, dynamic = volume(2, uid="claim-2", **notes), claim(2, **notes)
    for state in (live(extra=[local]), cluster_with_provisioned_claims(dynamic)):
        found = plan(state)
        assert ids(found) == ["record"] and "node 3" in found.steps[0].title
    assert ids(plan(live(extra=[volume(2, uid="claim-2", **RETIRED, **notes)]))) == [], "never one that was given up"
    replaced = replace(JOURNAL, replacing={"kw-2": {}})
    assert plan_store_identity_corrections(spec(), live(extra=[local], journal=replaced)) == [], (
        "its replacement does it"
    )


def test_resumed_scale_out_needs_no_extra_step_to_record_the_store_identity():
    """The run may not be allowed to do the separate step."""
    state = live(
        extra=[volume(2, uid="claim-2", **identity_annotations(2, node=None))],
        journal=journal_during("scale_out", "scale_out/kw-2"),
    )
    assert ids(plan(state)) == ["scale_out/kw-2"]
    assert ids(plan(state, replicas=4)) == ["scale_out/kw-2", "volume/kw-3", "scale_out/kw-3"]


def test_store_identity_is_recorded_only_after_the_node_has_joined():
    """Until then, the address of the pod may still belong to the previous node."""
    fresh, two = volume(2, uid="claim-2", **identity_annotations(2, node=None)), [pod(0), pod(1)]
    waiting = live(extra=[fresh], pods=[*two, pod(2, ready=False)])
    assert plan_store_identity_corrections(spec(), waiting) == [] and ids(plan(waiting)) == ["settle", "record"]
    assert plan(waiting).steps[1].title == "when kw-2 has joined"
    assert ids(plan(live(pods=[*two, pod(2, ready=False)]))) == ["settle"], "what is noted stays"
    unknown = live(extra=[fresh], nodes=[row(1, 0), row(2, 1)])
    assert plan_store_identity_corrections(spec(), unknown) == [] and ids(plan(unknown)) == ["settle", "record"]


@pytest.mark.parametrize("waits", [False, True])
def test_store_identity_of_a_manually_added_pod_is_recorded_once(clock, waits):
    """Its volume is created by this run, or was created by a killed one. The next run writes nothing."""
    world = World(clock, replicas=4, workers=5, ranges=0)
    for kind in ("PersistentVolumeClaim/datadir-kw-3", "PersistentVolume/db.kw-3"):
        world[kind]["metadata"].pop("annotations")
    if waits:
        del world.objects["PersistentVolume", "db.kw-3"], world.objects["Pod", "kw-3"]
        del world.engine[world.stores.pop("w4:/var/lib/kaiwudb/db.kw-3")]
        world["PersistentVolumeClaim/datadir-kw-3"]["status"] = {"phase": "Pending"}
        world.settle()

    assert run_once(world)["steps"] == (["volume/kw-3", "settle", "record"] if waits else ["record"])
    for kind in ("PersistentVolumeClaim/datadir-kw-3", "PersistentVolume/db.kw-3"):
        mark = identity_from_annotations(world[kind])
        assert mark is not None and mark.node_id == world.node_id_on(3)
        assert world.beside["w4:/var/lib/kaiwudb/db.kw-3"] == mark.to_json()
    world.writes.clear()
    assert run_once(world)["steps"] == [] and world.writes == []


class EngineWithStoreIds:
    """An engine that only answers the query for the ids of its stores."""

    def __init__(self, answers=True):
        self.answers = answers

    def run_query(self, _statement):
        if not self.answers:
            raise EngineError("cut", "no answer")
        return [{"node_id": str(number), "store_id": str(number + 10)} for number in range(1, 5)]


def context_and_client(*objects, of=None, **more):
    client = Server(Clock(), *objects)
    ctx = context(client, live(options=of, **more), of)
    ctx.engine = EngineWithStoreIds()  # type: ignore[assignment]
    return ctx, client


def claims_and_volumes(count=3, **notes):
    return [make(number, **notes) for number in range(count) for make in (claim, volume)]


def answer_commands(client, answer):
    """Let all commands in pods end with this result or error. Return these commands by pod."""
    ran = {}

    def run(pod, argv):
        ran[pod] = argv
        if isinstance(answer, KubeError):
            raise answer
        return answer

    client.on_exec = run
    return ran


def recorded_identities(client, ordinal):
    return [
        identity_from_annotations(client.objects[key])
        for key in (("PersistentVolumeClaim", f"datadir-kw-{ordinal}"), ("PersistentVolume", f"db.kw-{ordinal}"))
    ]


def test_identity_file_is_written_before_claim_and_volume_are_annotated():
    ctx, client = context_and_client(*claims_and_volumes())
    ran = answer_commands(client, ExecResult(0, "", ""))
    identity.record_store_identities(ctx)
    found = recorded_identities(client, 1)
    assert found[0] == found[1] and found[0] is not None and found[0].since
    assert (found[0].cluster_id, found[0].node_id, found[0].store_id, found[0].ordinal) == (ID, 2, 12, 1)
    assert list(ran) == ["kw-0", "kw-1", "kw-2"]
    argv = ran["kw-1"]
    assert argv[:4] == ["timeout", "-s", "KILL", "10"]
    assert argv[-1] == f"/kaiwudb/deploy/kaiwudb-container/{IDENTITY_FILE}"
    assert parse_identity(argv[-2]) == found[0], "an argument, never part of the script"
    order = [verb for verb, _kind, name in client.sent if name in ("kw-0", "datadir-kw-0", "db.kw-0") and verb != "get"]
    assert order == ["exec", "patch", "patch"]


def test_recording_of_store_identities_also_writes_a_missing_start_mode_file():
    """Without this file, the database does not start again. Only the running database knows the mode."""
    ctx, client = context_and_client(
        *claims_and_volumes(), nodes=[row(1, 0, start_mode="start"), row(2, 1), row(3, 2, start_mode="start")]
    )
    ran = answer_commands(client, ExecResult(0, "", ""))
    identity.record_store_identities(ctx)
    file = "/kaiwudb/deploy/kaiwudb-container/kwbase.start_mode"
    assert {pod: argv[-4:-2] for pod, argv in ran.items()} == {
        "kw-0": ["start", file], "kw-1": ["", file], "kw-2": ["start", file],
    }  # fmt: skip


def test_pod_on_the_wiped_volume_of_a_removed_node_can_restart(clock):
    """The database confuses the new node with the removed one, and does not store the start mode."""
    world = World(clock, replicas=4, workers=5)
    for count in (3, 4):
        run_once(world, options={"replicas": count, "volumes": "wipe"})
    assert world.node_id_on(3) == 5
    world.delete("Pod", "kw-3", "db")
    assert world.node_id_on(3) == 5


def test_no_store_identity_is_recorded_if_the_start_mode_file_cannot_be_written(tmp_path):
    """No identity is recorded, so the next run tries again."""
    nowhere = [str(tmp_path / "gone" / name) for name in ("kwbase.start_mode", IDENTITY_FILE)]
    argv = ["/bin/sh", "-c", identity._WRITE_STORE_FILES, "sh", "start", nowhere[0], MINE.to_json(), nowhere[1]]
    ran = subprocess.run(argv, capture_output=True, text=True, check=False)
    ctx, client = context_and_client(*claims_and_volumes())
    answer_commands(client, ExecResult(ran.returncode, ran.stdout, ran.stderr))
    with refused("start_mode", r"kwbase\.start_mode"):
        identity.record_store_identities(ctx)
    assert recorded_identities(client, 0) == [None, None]


@pytest.mark.parametrize("broken", [ExecResult(137, "", ""), KubeError(0, "ExecCut", "the stream ended")])
def test_volume_is_not_annotated_if_writing_the_identity_file_is_interrupted(broken):
    ctx, client = context_and_client(*claims_and_volumes())
    answer_commands(client, broken)
    with pytest.raises(KubeError):
        identity.record_store_identities(ctx)
    assert recorded_identities(client, 0) == [None, None]


def test_recording_an_unchanged_store_identity_writes_nothing():
    ctx, client = context_and_client(*claims_and_volumes())
    identity.record_store_identities(ctx)
    client.writes.clear()
    ctx.engine = EngineWithStoreIds(answers=False)  # type: ignore[assignment]
    ran = answer_commands(client, ExecResult(0, "", ""))
    identity.record_store_identities(ctx)
    assert client.writes == [] and ran == {}


def test_store_annotation_of_an_earlier_version_is_replaced():
    old = {"kaiwudb.kubernetes/cluster-id": ID, "kaiwudb.kubernetes/store": "node 1"}
    ctx, client = context_and_client(*claims_and_volumes(**old))
    identity.record_store_identities(ctx)
    notes = client.objects["PersistentVolume", "db.kw-0"]["metadata"]["annotations"]
    assert "kaiwudb.kubernetes/store" not in notes and notes["kaiwudb.kubernetes/cluster-id"] == ID


def test_store_identity_is_kept_if_the_database_does_not_know_the_pod():
    ctx, client = context_and_client(
        *claims_and_volumes(), volume(2, **identity_annotations(2, node=3)), nodes=[row(1, 0), row(2, 1)]
    )
    identity.record_store_identities(ctx)
    assert [item and item.store_id for item in recorded_identities(client, 0)] == [11, 11]
    assert recorded_identities(client, 2)[1] == identity_from_annotations(volume(2, **identity_annotations(2, node=3)))


@pytest.mark.parametrize(
    "broken", [ExecResult(1, "", "Read-only file system"), KubeError(500, "ExecFailed", "no such file")]
)
def test_unwritable_identity_file_is_reported_and_the_run_continues(broken):
    ctx, client = context_and_client(*claims_and_volumes())
    answer_commands(client, broken)
    identity.record_store_identities(ctx)
    assert recorded_identities(client, 0)[1] is not None
    assert len([line for line in ctx.handover.lines if re.search("Read-only|no such file", line)]) == 3


def test_store_identity_is_not_recorded_without_a_cluster_id():
    ctx, client = context_and_client(*claims_and_volumes(), journal=Journal())
    identity.record_store_identities(ctx)
    assert client.sent == []
    identity.record_store_identities(ctx, OTHER)
    found = recorded_identities(client, 0)[0]
    assert found is not None and found.cluster_id == OTHER


def test_pod_template_contains_no_store_identity():
    assert "fingerprint" not in json.dumps(statefulset(spec())["spec"])
