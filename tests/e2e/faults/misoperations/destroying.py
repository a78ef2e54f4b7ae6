# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Losses of stores, and of all nodes at the same time. Each row has its own cluster."""

from __future__ import annotations

import shutil

import pytest

from tests.e2e.faults.misoperations.stage import DECOMMISSION, KWBASE, NAME, Shape, Stage, misoperation
from tests.support.kind.kindlab import IMAGE, Place, on_node, until, workers

THREE = Shape(3)
MEBIBYTES = 192  # size of the small file systems in the row too_little_room


def require_docker() -> None:
    if not shutil.which("docker"):
        pytest.skip("looks into the Kubernetes nodes through Docker, which is not here")


def wipe(stage: Stage, ordinal: int) -> None:
    """Delete everything in a volume's directory, as if the disk were replaced by an empty one."""
    path = stage.place.directory(NAME, ordinal)
    on_node(stage.place.kube_node_of_volume(NAME, ordinal), "find", path, "-mindepth", "1", "-delete")


def restart_with_empty_store(stage: Stage, ordinal: int, others: tuple[int, ...] = ()) -> str:
    """Restart a node with an empty store, where it becomes a new node. Return its old id.

    The nodes in ``others`` are stopped before.
    """
    require_docker()
    old = stage.node(ordinal)["id"]  # ask now, because without a majority there is no answer
    for other in others:
        stage.stop_node(other)
    uid = stage.place.uids(NAME)[f"{NAME}-{ordinal}"]
    wipe(stage, ordinal)
    stage.run_kubectl("delete", "pod", f"{NAME}-{ordinal}", "--grace-period=0", "--force")
    until("the pod is another", lambda: stage.place.uids(NAME).get(f"{NAME}-{ordinal}", uid) != uid, 60)
    wipe(stage, ordinal)  # again, because the old process may have written until its end
    return str(old)


def is_live_under_new_id(stage: Stage, ordinal: int, old: str) -> bool:
    """Return whether an ordinal is live under a new id, and its old id is dead."""
    view = stage.look()
    row = view.node(ordinal)
    return row.get("id", old) != old and row["id"] in view.live and old not in view.live


@misoperation("one cluster; the old node is decommissioned; 3 nodes of 3.2.90", shape=THREE, disturbs=True)
def pod_0_lost_its_store_others_live(stage: Stage) -> None:
    """Empty the disk of pod 0 while the others live; initialise again, then decommission the old node."""
    old = restart_with_empty_store(stage, 0)
    stage.run(operations=["initialize"])  # this outcome may vary, because the run may have to wait
    until("pod 0 lives as a new node", lambda: is_live_under_new_id(stage, 0, old), 90, 1)
    stage.sees("one cluster", lambda: read_cluster_ids(stage) == {stage.cluster_id})
    result = stage.run(module=DECOMMISSION, node=f"id={old}")
    stage.note("the old node is decommissioned" if not result.failed else result.msg)
    stage.run()
    stage.note_state()


def read_cluster_ids(stage: Stage) -> set[str]:
    """Return the cluster ids according to all Ready pods."""
    words = f"{KWBASE} sql --insecure --format=tsv -e 'SELECT kwdb_internal.cluster_id()'"
    return {stage.place.exec(pod, "sh", "-c", words).splitlines()[1] for pod in stage.look().ready}


@misoperation(
    "stopped: timeout; nobody initialised; one cluster; 3 nodes of 3.2.90",
    "refused: never_initialised; nobody initialised; one cluster; 3 nodes of 3.2.90",
    "refused: timeout; nobody initialised; one cluster; 3 nodes of 3.2.90",
    shape=THREE,
    disturbs=True,
)
def pod_0_lost_its_store_none_lives(stage: Stage) -> None:
    """Empty the disk of pod 0 while the others are dead; initialise again.

    When they are back, decommission the old node.
    """
    old = restart_with_empty_store(stage, 0, others=(2, 1))
    until("pod 0 runs on its empty store", lambda: "Running" in read_pod_phase(stage, 0), 60)
    stage.asks(operations=["create", "initialize"], wait_timeout="20")
    stage.sees("nobody initialised", lambda: not stage.look().ready)
    stage.mends()
    stage.run()
    until("pod 0 lives as a new node", lambda: is_live_under_new_id(stage, 0, old), 120, 1)
    stage.sees("one cluster", lambda: read_cluster_ids(stage) == {stage.cluster_id})
    stage.run(module=DECOMMISSION, node=f"id={old}", waive=stage.place.defaults["waive"])
    stage.note_state()


def read_pod_phase(stage: Stage, ordinal: int) -> str:
    """Return a pod's phase."""
    pod = stage.place.pods(NAME).get(f"{NAME}-{ordinal}")
    return str(pod["status"].get("phase", "")) if pod else ""


@misoperation("done; its volume has a claim again; 3 nodes of 3.2.90", shape=THREE, disturbs=True)
def a_claim_deleted_under_a_live_pod(stage: Stage) -> None:
    """Delete a claim in use, which stays Terminating as long as its pod does."""
    claim = f"datadir-{NAME}-2"
    old = stage.place.get("persistentvolumeclaim", claim)["metadata"]["uid"]
    stage.run_kubectl("delete", "persistentvolumeclaim", claim, "--wait=false")
    stage.asks()
    stage.sees("its volume has a claim again", lambda: is_claim_replaced(stage, claim, old))
    stage.note_state()


def is_claim_replaced(stage: Stage, claim: str, old: str) -> bool:
    """Return whether a claim was replaced by a new one that is bound."""
    found = stage.place.get("persistentvolumeclaim", claim)
    return bool(found) and found["metadata"]["uid"] != old and found["status"]["phase"] == "Bound"


@misoperation(
    "done; the same cluster id; 3 nodes of 3.2.90",
    "nothing to do; the same cluster id; 3 nodes of 3.2.90",
    shape=THREE,
    disturbs=True,
)
def all_pods_killed_at_once(stage: Stage) -> None:
    """Force-delete every pod at once."""
    stage.run_kubectl("delete", "pods", "--all", "--force", "--grace-period=0")
    stage.asks()
    stage.sees_same_cluster_id()
    stage.note_state()


@misoperation("done; the same cluster; 3 nodes of 3.2.90", shape=THREE, disturbs=True)
def every_memory_removed(stage: Stage) -> None:
    """Delete the journal, the annotations of claims and volumes, and all pods at once; the stores are complete."""
    stage.run_kubectl("delete", "configmap", f"{NAME}-journal")
    notes = [f"kaiwudb.kubernetes/{note}-" for note in ("cluster-id", "fingerprint")]
    for ordinal in range(3):
        stage.run_kubectl("annotate", "persistentvolumeclaim", f"datadir-{NAME}-{ordinal}", *notes)
        stage.run_kubectl("annotate", "persistentvolume", f"{stage.place.namespace}.{NAME}-{ordinal}", *notes)
    stage.run_kubectl("delete", "pods", "--all", "--force", "--grace-period=0")
    stage.asks()
    until("the pods serve again", lambda: len(stage.look().ready) == 3, 120, 1)
    stage.sees("the same cluster", lambda: read_cluster_ids(stage) == {stage.cluster_id})
    stage.note_state()


def _mount_small_disks(place: Place) -> None:
    """Mount a small file system for each volume on every worker."""
    require_docker()
    for node in workers():
        for ordinal in range(4):
            path = place.directory(NAME, ordinal)
            on_node(node, "mkdir", "-p", path)
            on_node(node, "mount", "-t", "tmpfs", "-o", f"size={MEBIBYTES}m", "tmpfs", path)


def _unmount_small_disks(place: Place) -> None:
    for node in workers():
        for ordinal in range(4):
            on_node(node, "umount", "-l", place.directory(NAME, ordinal), check=False)


# Both gates refuse because of the full disks, and either may be the first that fails.
@misoperation(*(f"refused: {gate}; 4 nodes of 3.2.90; done; 3 nodes of 3.2.90" for gate in ("space", "ranges_can_move")),
              shape=Shape(4, {"local_pv_prepare": "none", "volumes": "wipe"}, rate=15, prepare=_mount_small_disks, undo=_unmount_small_disks))  # fmt: skip
def too_little_room(stage: Stage) -> None:
    """Ask for three nodes while their disks are nearly full; then free space and ask again."""
    for number in range(6):  # more data than the free space of the other nodes
        stage.query(f"CREATE TABLE defaultdb.bulk{number} (k INT8 PRIMARY KEY, v STRING)")
        rows = "SELECT i, repeat('x', 10000) FROM generate_series(1, 600) AS g(i)"
        stage.query(f"INSERT INTO defaultdb.bulk{number} {rows}")
    until("the new tables are whole", stage.whole, 60, 1)
    disks = [(stage.place.kube_node_of_volume(NAME, each), stage.place.directory(NAME, each)) for each in range(3)]
    for node, path in disks:
        free = int(on_node(node, "df", "--output=avail", "-B1M", path).split()[-1])
        on_node(node, "fallocate", "-l", f"{free - 6}M", f"{path}/filler")  # leave some space for the workload
    until("the engine knows", lambda: _read_free_bytes(stage) < 7 << 20 and _read_used_bytes(stage) > 18 << 20, 60, 1)
    stage.asks_and_looks(replicas="3")
    for node, path in disks:
        on_node(node, "rm", f"{path}/filler")
    until("the engine knows", lambda: _read_free_bytes(stage) > 7 << 20, 60, 1)
    stage.asks_and_looks(replicas="3")


def _read_free_bytes(stage: Stage) -> int:
    """Return the largest number of free bytes that one of the first three nodes reports."""
    rows = stage.query("SELECT node_id, available FROM kwdb_internal.kv_store_status")
    mine = {stage.node(ordinal)["id"] for ordinal in range(3)}
    return max(int(row[1]) for row in rows if row[0] in mine)


def _read_used_bytes(stage: Stage) -> int:
    """Return how many bytes the fourth node uses."""
    rows = stage.query("SELECT node_id, used FROM kwdb_internal.kv_store_status")
    return sum(int(row[1]) for row in rows if row[0] == stage.node(3)["id"])


@misoperation("done; the other cluster is another one and as it was; 3 nodes of 3.2.90", shape=THREE)
def the_same_name_in_two_namespaces(stage: Stage) -> None:
    """Create a second cluster with the same name in another namespace, and remove it with its volumes."""
    first = stage.place
    known, pods = stage.cluster_id, first.uids(NAME)
    second = Place(stage.home, {"anti_affinity": "preferred", "volumes": "wipe"})
    second.collections = first.collections
    try:
        second.good(NAME, replicas="3", image=IMAGE)
        assert second.journal(NAME)["cluster_id"] != known
        stage.operations += 2
        removed = second.run(NAME, state="absent", confirm=NAME, deletion_protection="false")
        stage.note("done" if not removed.failed else removed.msg)
        stage.sees(
            "the other cluster is another one and as it was",
            lambda: first.uids(NAME) == pods and first.journal(NAME)["cluster_id"] == known and first.volume(NAME, 0),
        )
    finally:
        second.clean()
    stage.note_state()
