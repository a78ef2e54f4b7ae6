# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Scaling at the wrong moment, or without the collection. The cluster has five nodes."""

from __future__ import annotations

from tests.e2e.faults.misoperations.stage import DECOMMISSION, NAME, SHAPES, Shape, Stage, misoperation
from tests.support.kind.kindlab import KWBASE, UPGRADE_IMAGE, store_identity_of, until

OPTIONS = {
    "locality": "none",  # each node has its own region, which a zone can require
    "settings": {"ts.wal.checkpoint_interval": "1s"},  # so that no scale in waits a minute for a checkpoint
}
SHAPES["scaling"] = Shape(5, OPTIONS)
IN_A_MOMENT = "15"  # time limit of a run that must end in the middle


def is_fifth_node_leaving(stage: Stage) -> bool:
    return stage.node(4).get("is_decommissioning") == "true"


def begin_decommission(stage: Stage) -> None:
    """Begin to decommission the fifth node and end the run before the node is empty."""
    stage.stuck(True)
    stage.asks_until(
        "the node is leaving", lambda: is_fifth_node_leaving(stage), 120, replicas="4", max_runtime=IN_A_MOMENT
    )


@misoperation("unfinished; done; 3 nodes of 3.2.90", stage="scaling")
def further_down_while_one_leaves(stage: Stage) -> None:
    """While the fifth node leaves, ask for three."""
    begin_decommission(stage)
    stage.stuck(False)
    stage.asks_and_looks(replicas="3")


@misoperation("unfinished; done; node 5 as before; 5 nodes of 3.2.90", stage="scaling")
def back_up_while_one_leaves(stage: Stage) -> None:
    """While the fifth node leaves, ask for five again."""
    before = stage.node(4)["id"]
    begin_decommission(stage)
    stage.asks(replicas="5")
    stage.sees("node 5 as before", lambda: stage.node(4).get("id") == before)
    stage.note_state()


@misoperation("unfinished; done; 6 nodes of 3.2.90", stage="scaling")
def further_up_while_one_leaves(stage: Stage) -> None:
    """While the fifth node leaves, ask for six."""
    begin_decommission(stage)
    stage.asks_and_looks(replicas="6")


@misoperation(
    "unfinished; refused: operation_not_allowed",
    "unfinished; refused: nodes_settled",
    "unfinished; stopped: nodes_settled",
    stage="scaling",
)
def upgrade_job_while_one_leaves(stage: Stage) -> None:
    """While the fifth node leaves, start the job that may only upgrade."""
    begin_decommission(stage)
    stage.asks(image=UPGRADE_IMAGE, operations=["upgrade"])


@misoperation("unfinished; done; 4 nodes of 3.2.91", stage="scaling")
def upgrade_while_one_leaves(stage: Stage) -> None:
    """While the fifth node leaves, ask for another image without giving the number of nodes."""
    begin_decommission(stage)
    stage.stuck(False)
    stage.asks_and_looks(image=UPGRADE_IMAGE)


@misoperation("unfinished; unfinished; done; 4 nodes of 3.2.90", stage="scaling")
def stop_and_go_on(stage: Stage) -> None:
    """Stop a scale-in by its time limit twice, and let the third run complete it."""
    begin_decommission(stage)
    stage.asks(replicas="4", max_runtime=IN_A_MOMENT)
    stage.stuck(False)
    stage.asks_and_looks(replicas="4")


@misoperation(
    "stopped: locked; unfinished; done; 5 nodes of 3.2.90",
    "stopped: nodes_settled; unfinished; done; 5 nodes of 3.2.90",  # the first gates come before the lock
    stage="scaling",
)
def decommission_beside_a_scale_in(stage: Stage) -> None:
    """While a run scales in, decommission another node with kaiwudb_node_decommission."""
    stage.stuck(True)
    working = stage.begins(replicas="4", max_runtime="40")
    until("the node is leaving", lambda: is_fifth_node_leaving(stage), 40)
    stage.ends(stage.begins(module=DECOMMISSION, node="1"))
    stage.ends(working)
    stage.asks_and_looks(replicas="5")


@misoperation("stalled after it began; done; 5 nodes of 3.2.90", stage="scaling")
def a_decommission_that_stalls(stage: Stage) -> None:
    """Scale in, but no data moves off the node and the run gives up; then ask for the old number."""
    stage.stuck(True)
    result = stage.run(replicas="4", stall_timeout="15")
    stage.note("stalled after it began" if result.data.get("reason") == "stalled" else result.msg)
    stage.asks_and_looks(replicas="5")


@misoperation("refused: nodes_live; 5 asked, 5 pods", stage="scaling", disturbs=True)
def scale_in_with_a_dead_node(stage: Stage) -> None:
    """Ask for four nodes while one is dead."""
    stage.stop_node(1)
    stage.asks(replicas="4")
    stage.note(", ".join(stage.state().split(", ")[:2]).rsplit(" of ", 1)[0])


@misoperation("refused: ranges_underreplicated", "refused: nodes_settled", stage="scaling", disturbs=True)
def scale_in_with_a_dead_node_waived(stage: Stage) -> None:
    """Ask for four nodes while one is dead, and waive the gate."""
    stage.stop_node(1)
    stage.asks(replicas="4", waive=[*stage.place.defaults.get("waive", ()), "nodes_live"])


@misoperation("refused: nodes_live", stage="scaling", disturbs=True)
def decommission_with_a_dead_node(stage: Stage) -> None:
    """Decommission a node while another one is dead."""
    stage.stop_node(1)
    stage.decommission("2")


@misoperation("done; refused: paused; done; 5 nodes of 3.2.90", stage="scaling")
def decommission_on_a_paused_cluster(stage: Stage) -> None:
    """Mark the cluster as paused and decommission a node with kaiwudb_node_decommission."""
    stage.asks(paused="true")
    stage.decommission("4")
    stage.asks_and_looks(paused="false")


@misoperation("refused: ranges_underreplicated; 5 nodes of 3.2.90", stage="scaling")
def scale_in_with_a_range_that_lacks_a_replica(stage: Stage) -> None:
    """Ask for four nodes while a range has only two replicas and gets no third."""
    found = stage.query("SELECT range_id, replicas FROM kwdb_internal.ranges_no_leases WHERE table_name = 't00'")
    holder = found[0][1].strip('"{}').split(",")[0]
    stage.query(f"SET CLUSTER SETTING lab.replica_away = '{found[0][0]}:{holder}'")
    until("the range lacks a replica", lambda: any(len(ids) < 3 for ids in stage.look().ranges), 60)
    stage.asks_and_looks(replicas="4")


@misoperation("refused: jobs_running; 5 nodes of 3.2.90", stage="scaling")
def scale_in_during_a_schema_change(stage: Stage) -> None:
    """Ask for four nodes during a schema change."""
    stage.query("SET CLUSTER SETTING lab.running_job = 'SCHEMA CHANGE'")
    stage.asks_and_looks(replicas="4")


@misoperation("refused: zone_constraints; 5 nodes of 3.2.90; done; 4 nodes of 3.2.90", stage="scaling")
def scale_in_a_node_that_a_zone_needs(stage: Stage) -> None:
    """Ask for four nodes although a zone requires replicas on the fifth; delete the zone and ask again."""
    region = f"[+region=NODE{stage.node(4)['id']}]"
    stage.query(f"ALTER TABLE workload.t00 CONFIGURE ZONE = 'constraints: {region}'")
    try:
        stage.asks_and_looks(replicas="4")
    finally:
        stage.query("ALTER TABLE workload.t00 CONFIGURE ZONE DISCARD")
    stage.asks_and_looks(replicas="4")


@misoperation("done; done; 5 nodes of 3.2.90; 5 replicas again", stage="scaling")
def scale_in_with_a_zone_as_wide_as_the_cluster(stage: Stage) -> None:
    """Ask for four nodes, and then for five again, while a table has five replicas."""
    stage.query("ALTER TABLE workload.t00 CONFIGURE ZONE USING num_replicas = 5")
    try:
        stage.asks(replicas="4")
        stage.asks_and_looks(replicas="5")
        stage.sees("5 replicas again", lambda: max(map(len, stage.look().ranges)) == 5, 60)
    finally:
        stage.query("ALTER TABLE workload.t00 CONFIGURE ZONE DISCARD")


@misoperation("done; nothing to do; done; 5 nodes of 3.2.90", stage="scaling")
def decommission_one_node_twice(stage: Stage) -> None:
    """Decommission the fifth node twice, then recommission it."""
    stage.decommission("4")
    stage.decommission("4")
    stage.decommission("4", state="active")
    stage.note_state()


@misoperation(
    "done; refused: nodes_settled; done; 5 nodes of 3.2.90",
    "done; refused: nodes_needed; done; 5 nodes of 3.2.90",
    stage="scaling",
)
def decommission_not_the_highest(stage: Stage) -> None:
    """Decommission the second node and then ask for one pod fewer, which would also remove the fifth node."""
    stage.decommission("1")
    stage.asks(replicas="4")
    stage.decommission("1", state="active")
    stage.note_state()


@misoperation("done; nothing to do; refused: node_gone; 4 nodes of 3.2.90", stage="scaling")
def decommission_a_node_of_the_past(stage: Stage) -> None:
    """Decommission a node that has left, by its id, and try to recommission it."""
    old = stage.node(4)["id"]
    stage.asks(replicas="4")
    stage.decommission(f"id={old}")
    stage.decommission(f"id={old}", state="active")
    stage.note_state()


@misoperation("leaving; done; nothing to do; 5 nodes of 3.2.90", stage="scaling")
def decommission_by_hand(stage: Stage) -> None:
    """Run `node decommission` for the fifth node by hand. A run that asks for five makes it active again."""
    row = stage.node(4)
    stage.faults += 1
    stage.place.exec(f"{NAME}-0", *KWBASE, "node", "decommission", row["id"], "--wait=none", "--insecure")
    stage.sees("leaving", lambda: is_fifth_node_leaving(stage))
    stage.asks(replicas="5")
    stage.decommission("4", state="active")
    stage.note_state()


@misoperation("done; 5 nodes of 3.2.90", stage="scaling")
def grown_by_kubectl(stage: Stage) -> None:
    """Scale to six with kubectl; the next run still asks for five."""
    stage.run_kubectl("scale", "statefulset", NAME, "--replicas=6")
    until("the sixth pod exists", lambda: f"{NAME}-5" in stage.place.pods(NAME))
    stage.asks_and_looks(replicas="5")


@misoperation("done; whose store it is, is noted; nothing to do; 6 nodes of 3.2.90", stage="scaling")
def grown_by_kubectl_and_wanted(stage: Stage) -> None:
    """Scale to six with kubectl; the next run also asks for six."""
    stage.run_kubectl("scale", "statefulset", NAME, "--replicas=6")
    until("the sixth pod exists", lambda: f"{NAME}-5" in stage.place.pods(NAME))
    stage.asks(replicas="6")
    noted = store_identity_of(stage.place.volume(NAME, 5)).get("node_id")
    stage.sees("whose store it is, is noted", lambda: str(noted) == stage.node(5)["id"])
    stage.asks_and_looks(replicas="6")


def _shrink_with_kubectl(stage: Stage, replicas: int) -> None:
    stage.run_kubectl("scale", "statefulset", NAME, f"--replicas={replicas}")
    until("the pods are gone", lambda: len(stage.place.pods(NAME)) == replicas, 90)


@misoperation("done; node 5 as before; 5 nodes of 3.2.90", stage="scaling", disturbs=True)
def shrunk_by_kubectl(stage: Stage) -> None:
    """Scale to four with kubectl, without a decommissioning; the next run still asks for five."""
    old = stage.node(4)["id"]
    _shrink_with_kubectl(stage, 4)
    stage.asks(replicas="5")
    stage.sees("node 5 as before", lambda: stage.node(4).get("id") == old)
    stage.note_state()


@misoperation("done; the node that went holds nothing; 4 nodes of 3.2.90", stage="scaling", disturbs=True)
def shrunk_by_kubectl_and_wanted(stage: Stage) -> None:
    """Scale to four with kubectl, without a decommissioning; the next run also asks for four."""
    old = stage.node(4)["id"]
    _shrink_with_kubectl(stage, 4)
    stage.asks(replicas="4")
    stage.sees("the node that went holds nothing", lambda: not any(old in ids for ids in stage.look().ranges))
    stage.note_state()


@misoperation("done; 5 nodes of 3.2.90", stage="scaling", disturbs=True)
def shrunk_to_two_by_kubectl(stage: Stage) -> None:
    """Scale from five to two with kubectl; the next run asks for five."""
    _shrink_with_kubectl(stage, 2)
    stage.asks_and_looks(replicas="5")


@misoperation("done; 5 nodes of 3.2.90", "stopped: replicas_equal; 5 nodes of 3.2.90", stage="scaling", disturbs=True)
def shrunk_to_none_by_kubectl(stage: Stage) -> None:
    """Scale to 0 with kubectl; the next run asks for five. A killed node is suspect if a range had just left it."""
    _shrink_with_kubectl(stage, 0)
    stage.asks_and_looks(replicas="5")


@misoperation("stopped: lock_lost; done; 4 nodes of 3.2.90", "done; nothing to do; 4 nodes of 3.2.90", stage="scaling")
def the_lock_deleted_under_a_run(stage: Stage) -> None:
    """Delete the Lease of a run that is scaling in."""
    stage.stuck(True)
    working = stage.begins(replicas="4")
    until("the node is leaving", lambda: is_fifth_node_leaving(stage), 60)
    stage.run_kubectl("delete", "lease", f"{NAME}-lock")
    until("the lock is found missing", lambda: not working.running or stage.place.get("lease", f"{NAME}-lock"), 60)
    stage.stuck(False)
    stage.ends(working)
    stage.asks_and_looks(replicas="4")
