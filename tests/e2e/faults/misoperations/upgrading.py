# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of the image at the wrong moment, or without the collection. The cluster has four nodes."""

from __future__ import annotations

from tests.e2e.faults.misoperations.stage import NAME, NONE, SHAPES, Shape, Stage, misoperation
from tests.support.kind.kindlab import CRASH_IMAGE, IMAGE, UPGRADE_IMAGE, until

SHAPES["upgrading"] = Shape(4)
ENDS_AFTER_ONE_POD = {"image": UPGRADE_IMAGE, "soak": "600", "max_runtime": "30"}


def image_of(stage: Stage, ordinal: int) -> str:
    """Return the image of a pod; "" if it does not exist."""
    pod = stage.place.pods(NAME).get(f"{NAME}-{ordinal}")
    return str(pod["spec"]["containers"][0]["image"]) if pod else ""


def upgrade_first_pod(stage: Stage) -> None:
    """Begin an upgrade and end the run after the highest pod has the new image."""
    stage.asks_until(
        "the highest pod is upgraded", lambda: image_of(stage, 3) == UPGRADE_IMAGE, 180, **ENDS_AFTER_ONE_POD
    )
    assert [image_of(stage, ordinal) for ordinal in range(3)] == [IMAGE] * 3


@misoperation("unfinished; done; 4 nodes of 3.2.90", stage="upgrading")
def the_old_image_in_the_middle(stage: Stage) -> None:
    """Half-way through an upgrade, ask for the old image."""
    upgrade_first_pod(stage)
    stage.asks_and_looks(image=IMAGE)


@misoperation(
    "unfinished; stopped: container_crash; done; 4 nodes of 3.2.90",
    "unfinished; refused: ranges_underreplicated; done; 4 nodes of 3.2.90",
    stage="upgrading",
    disturbs=True,
)
def another_image_in_the_middle(stage: Stage) -> None:
    """Half-way through an upgrade, ask for a third release, which does not start; then for the old one."""
    upgrade_first_pod(stage)
    stage.asks(image=CRASH_IMAGE)
    stage.asks_and_looks(image=IMAGE)


@misoperation("unfinished; stopped: image_pull; done; 4 nodes of 3.2.91", stage="upgrading")
def an_image_that_is_nowhere_in_the_middle(stage: Stage) -> None:
    """Half-way through an upgrade, ask for an image that does not exist; then for the first one again."""
    upgrade_first_pod(stage)
    stage.asks(image=NONE)
    stage.asks_and_looks(image=UPGRADE_IMAGE)


@misoperation("stopped: image_pull; done; 4 nodes of 3.2.90", stage="upgrading", disturbs=True)
def an_image_that_is_nowhere_unproven(stage: Stage) -> None:
    """Ask for an image that does not exist, without the test pull before the upgrade; then for the old one."""
    stage.asks(image=NONE, pre_pull="false")
    stage.asks_and_looks(image=IMAGE)


@misoperation("done; 5 nodes of 3.2.91", stage="upgrading")
def image_and_more_nodes_together(stage: Stage) -> None:
    """Ask for another image and one more node in the same run."""
    stage.asks_and_looks(image=UPGRADE_IMAGE, replicas="5")


@misoperation("done; 3 nodes of 3.2.91", stage="upgrading")
def image_and_fewer_nodes_together(stage: Stage) -> None:
    """Ask for another image and one node fewer in the same run."""
    stage.asks_and_looks(image=UPGRADE_IMAGE, replicas="3")


@misoperation(
    "stopped: locked; done; 4 nodes of 3.2.91", "stopped: rollout_idle; done; 4 nodes of 3.2.91", stage="upgrading"
)
def two_runs_at_once(stage: Stage) -> None:
    """Start an upgrade, and in another window a scale-in."""
    working = stage.begins(image=UPGRADE_IMAGE)
    with stage.held(2):  # otherwise the upgrade may end before the other run has started
        until("the first pod is replaced", lambda: image_of(stage, 3) == UPGRADE_IMAGE, 90, 0.2)
        stage.ends(stage.begins(replicas="3", image=None, operations=["scale_in"]))
    stage.ends(working)
    stage.note_state()


@misoperation("unfinished; refused: rollout_idle", stage="upgrading")
def scale_in_in_the_middle(stage: Stage) -> None:
    """Half-way through an upgrade, ask for three nodes by the job that may only scale."""
    upgrade_first_pod(stage)
    stage.asks(image=None, replicas="3", operations=["scale_in"])


@misoperation("unfinished; done; 5 nodes of 3.2.91", stage="upgrading")
def more_nodes_in_the_middle(stage: Stage) -> None:
    """Half-way through an upgrade, ask for a fifth node and name no image."""
    upgrade_first_pod(stage)
    stage.asks_and_looks(image=None, replicas="5")


@misoperation("unfinished; done; 4 nodes of 3.2.91", stage="upgrading")
def the_image_forgotten_in_the_middle(stage: Stage) -> None:
    """Half-way through an upgrade, run again and name no image."""
    upgrade_first_pod(stage)
    stage.asks_and_looks(image=None)


@misoperation("held; done; every pod is new; 4 nodes of 3.2.91", stage="upgrading")
def restart_in_the_middle(stage: Stage) -> None:
    """Hold an upgrade after one pod, then ask for a rolling restart."""
    before = stage.place.uids(NAME)
    stage.asks(image=UPGRADE_IMAGE, pause_after="1")
    stage.asks(image=UPGRADE_IMAGE, restart_id="tuesday")
    stage.sees("every pod is new", lambda: not set(before.values()) & set(stage.place.uids(NAME).values()))
    stage.note_state()


@misoperation(
    "refused: jobs_running; no pod was touched", "stopped: jobs_running; no pod was touched", stage="upgrading"
)
def upgrade_during_a_schema_change(stage: Stage) -> None:
    """Ask for another image during a schema change."""
    before = stage.place.uids(NAME)
    stage.query("SET CLUSTER SETTING lab.running_job = 'SCHEMA CHANGE'")
    stage.asks(image=UPGRADE_IMAGE)
    stage.sees("no pod was touched", lambda: stage.place.uids(NAME) == before)


@misoperation("refused: nodes_live; no pod was touched", stage="upgrading", disturbs=True)
def upgrade_with_a_dead_node(stage: Stage) -> None:
    """Ask for another image while a node is dead."""
    stage.stop_node(1)
    before = stage.place.uids(NAME)
    stage.asks(image=UPGRADE_IMAGE)
    stage.sees("no pod was touched", lambda: stage.place.uids(NAME) == before)


@misoperation("done; 4 nodes of 3.2.90", stage="upgrading", disturbs=True)
def the_image_of_one_pod_edited(stage: Stage) -> None:
    """Set the image of one pod with kubectl to one that does not exist; the next run asks for the old one."""
    stage.run_kubectl("set", "image", f"pod/{NAME}-1", f"kaiwudb={NONE}")
    until("the pod is down", lambda: stage.down(1), 90, 1)
    stage.asks_and_looks(image=IMAGE)


@misoperation("done; 4 nodes of 3.2.90", stage="upgrading", disturbs=True)
def upgraded_by_kubectl(stage: Stage) -> None:
    """Set the StatefulSet's image with kubectl; the next run asks for the old one."""
    stage.run_kubectl("set", "image", f"statefulset/{NAME}", f"kaiwudb={UPGRADE_IMAGE}")
    until("the controller replaces a pod", lambda: image_of(stage, 3) == UPGRADE_IMAGE, 60)
    stage.asks_and_looks(image=IMAGE)


@misoperation("done; 4 nodes of 3.2.90", "nothing to do; 4 nodes of 3.2.90", stage="upgrading", disturbs=True)
def restarted_by_kubectl(stage: Stage) -> None:
    """Restart the StatefulSet with kubectl; a run during the restart asks for the old state."""
    before = stage.place.uids(NAME)
    stage.run_kubectl("rollout", "restart", f"statefulset/{NAME}")
    until("the controller replaces a pod", lambda: stage.place.uids(NAME) != before, 60)
    stage.asks_and_looks(image=IMAGE)


@misoperation("done; 4 nodes of 3.2.91", stage="upgrading", disturbs=True)
def a_pod_killed_in_the_middle(stage: Stage) -> None:
    """Force-delete the pod that an upgrade has just replaced."""
    working = stage.begins(image=UPGRADE_IMAGE)
    until("the first pod is replaced", lambda: image_of(stage, 3) == UPGRADE_IMAGE, 90, 0.2)
    stage.run_kubectl("delete", "pod", f"{NAME}-3", "--force", "--grace-period=0")
    stage.ends(working)
    stage.note_state()


@misoperation("done; 4 nodes of 3.2.91", stage="upgrading")
def update_strategy_edited(stage: Stage) -> None:
    """Set the StatefulSet's update strategy to OnDelete with kubectl; then ask for another image."""
    patch = '--patch={"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}'
    stage.run_kubectl("patch", "statefulset", NAME, "--type=merge", patch)
    stage.asks_and_looks(image=UPGRADE_IMAGE)
