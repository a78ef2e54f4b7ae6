# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of the cluster's objects with kubectl.

The next run repairs them without a restart. The cluster has three nodes.
"""

from __future__ import annotations

from tests.e2e.faults.misoperations.stage import NAME, SHAPES, Shape, Stage, misoperation
from tests.support.kind.kindlab import until

SHAPES["hands"] = Shape(3)
OPTIONS = "kaiwudb.kubernetes/options"
INSTANCE = "app.kubernetes.io/instance"
NOTHING_DOES = "done; no pod was restarted; 3 nodes of 3.2.90"


def repair_and_note_restarts(stage: Stage, **options: object) -> None:
    """Run the collection, and note whether the pods are still the same."""
    before = stage.place.uids(NAME)
    stage.asks(**options)
    stage.sees("no pod was restarted", lambda: stage.place.uids(NAME) == before)
    stage.note_state()


def note_whether_sql_answers(stage: Stage) -> None:
    load = stage.workload
    stage.sees("SQL answers outside", lambda: load.await_rows(load.status()["acknowledged"] + 20, 10))


@misoperation(f"{NOTHING_DOES}; SQL answers outside", stage="hands", disturbs=True)
def services_budget_and_account_deleted(stage: Stage) -> None:
    """Delete both Services, the PodDisruptionBudget and the pods' ServiceAccount."""
    gone = (f"service/{NAME}", f"service/{NAME}-public", f"poddisruptionbudget/{NAME}-budget", f"serviceaccount/{NAME}")
    stage.run_kubectl("delete", *gone)
    repair_and_note_restarts(stage)
    note_whether_sql_answers(stage)


@misoperation(f"{NOTHING_DOES}; the same cluster id", stage="hands")
def the_journal_deleted(stage: Stage) -> None:
    """Delete the ConfigMap with the journal."""
    stage.run_kubectl("delete", "configmap", f"{NAME}-journal")
    repair_and_note_restarts(stage)
    stage.sees_same_cluster_id()


@misoperation(f"{NOTHING_DOES}; the same cluster id", stage="hands")
def nonsense_in_the_journal(stage: Stage) -> None:
    """Write invalid data into the journal."""
    nonsense = '--patch={"data": {"journal": "}{ nonsense"}}'
    stage.run_kubectl("patch", "configmap", f"{NAME}-journal", "--type=merge", nonsense)
    repair_and_note_restarts(stage)
    stage.sees_same_cluster_id()


@misoperation(
    "refused: operation_not_allowed; no pod was restarted; 3 nodes of 3.2.90",
    "refused: invalid_option; no pod was restarted; 3 nodes of 3.2.90",
    NOTHING_DOES,
    stage="hands",
)
def nonsense_in_the_options(stage: Stage) -> None:
    """Corrupt the annotation with the stored options; the next run names all options."""
    stage.run_kubectl("annotate", "statefulset", NAME, f"{OPTIONS}=nonsense", "--overwrite")
    repair_and_note_restarts(stage)


@misoperation(
    "refused: invalid_option; no pod was restarted; 3 nodes of 3.2.90; SQL answers outside",
    "nothing to do; no pod was restarted; 3 nodes of 3.2.90; SQL answers outside",
    "done; no pod was restarted; 3 nodes of 3.2.90; SQL answers outside",  # the options are also in the journal
    stage="hands",
)
def nonsense_in_the_options_and_nothing_said(stage: Stage) -> None:
    """Corrupt the annotation with the stored options; the next run names only the cluster."""
    stage.run_kubectl("annotate", "statefulset", NAME, f"{OPTIONS}=nonsense", "--overwrite")
    nothing = dict.fromkeys(set(stage.place.defaults) - {"namespace", "waive"})
    repair_and_note_restarts(stage, **nothing)
    note_whether_sql_answers(stage)


@misoperation("nothing to do; no pod was restarted; 3 nodes of 3.2.90", stage="hands")
def the_lock_deleted(stage: Stage) -> None:
    """Delete the Lease while there is no run."""
    stage.run_kubectl("delete", "lease", f"{NAME}-lock")
    repair_and_note_restarts(stage)


@misoperation(NOTHING_DOES, stage="hands")
def the_statefulset_deleted_pods_left(stage: Stage) -> None:
    """Delete the StatefulSet without its pods."""
    stage.run_kubectl("delete", "statefulset", NAME, "--cascade=orphan")
    repair_and_note_restarts(stage)


@misoperation("done; the same cluster id; 3 nodes of 3.2.90", stage="hands", disturbs=True)
def the_statefulset_deleted(stage: Stage) -> None:
    """Delete the StatefulSet with its pods."""
    stage.run_kubectl("delete", "statefulset", NAME)
    until("the pods are gone", lambda: not stage.place.pods(NAME), 90)
    stage.asks()
    stage.sees_same_cluster_id()
    stage.note_state()


@misoperation("done; 4 nodes of 3.2.90; done; 3 nodes of 3.2.90", stage="hands")
def labels_of_claims_and_volumes_removed(stage: Stage) -> None:
    """Remove the labels of claims and volumes; then add a node and remove it."""
    labels = (f"{INSTANCE}-", "app.kubernetes.io/name-")
    for ordinal in range(3):
        stage.run_kubectl("label", "persistentvolumeclaim", f"datadir-{NAME}-{ordinal}", *labels)
        stage.run_kubectl("label", "persistentvolume", f"{stage.place.namespace}.{NAME}-{ordinal}", *labels)
    stage.asks_and_looks(replicas="4")
    stage.asks_and_looks(replicas="3")


@misoperation("done; 3 nodes of 3.2.90", stage="hands", disturbs=True)
def a_pod_s_labels_edited(stage: Stage) -> None:
    """Change a pod's label, so that Services and the StatefulSet ignore the pod while its name is in use."""
    stage.run_kubectl("label", "pod", f"{NAME}-1", f"{INSTANCE}=somebody", "--overwrite")
    stage.asks_and_looks()


@misoperation(
    "refused: foreign_object; 3 nodes of 3.2.90",
    stage="hands",
    human="only a person can say whose a relabelled Service is",
)
def a_service_s_labels_edited(stage: Stage) -> None:
    """Label the public Service as that of another cluster."""
    stage.run_kubectl("label", "service", f"{NAME}-public", f"{INSTANCE}=somebody", "--overwrite")
    stage.asks_and_looks()
    stage.run_kubectl("label", "service", f"{NAME}-public", f"{INSTANCE}={NAME}", "--overwrite")  # as a person would


@misoperation("done; 3 nodes of 3.2.90", "nothing to do; 3 nodes of 3.2.90", stage="hands", disturbs=True)
def two_pods_killed(stage: Stage) -> None:
    """Force-delete two of three pods at once."""
    stage.run_kubectl("delete", "pod", f"{NAME}-1", f"{NAME}-2", "--force", "--grace-period=0")
    stage.asks_and_looks()


@misoperation("done; 3 nodes of 3.2.90", "nothing to do; 3 nodes of 3.2.90", stage="hands")
def a_volume_deleted(stage: Stage) -> None:
    """Delete a volume in use: it stays, Terminating, as long as its claim does."""
    stage.run_kubectl("delete", "persistentvolume", f"{stage.place.namespace}.{NAME}-2", "--wait=false")
    stage.asks_and_looks()


@misoperation("already initialised; nothing to do", stage="hands")
def initialize_by_hand(stage: Stage) -> None:
    """Run `init` by hand in a pod of an initialised cluster."""
    said = stage.place.exec(f"{NAME}-1", "sh", "-c", "timeout 20 /kaiwudb/bin/kwbase init --insecure 2>&1 || true")
    stage.note("already initialised" if "already" in said else said)
    stage.asks()
