# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds out whether the pods still serve the database that the cluster was created with. Pure.

A single node that loses its store starts a new, empty database under the old name, and looks healthy. Only its id tells.
"""

from __future__ import annotations

from ..._common.errors import Reason, Refusal
from ..._common.remedy import Remedy
from ..spec.names import OPTIONS, annotations_of
from ..spec.spec import Spec
from .observed import Observed
from .volumes import kube_node_of

_CHECK_BACKUPS = "To restore a backup instead, check with playbook backups that there is one of the old database."


def serves_other_database(observed: Observed) -> bool:
    """Return whether the database that answers has another id than the recorded one, or all records are gone."""
    if observed.nodes is None or not observed.served_id:
        return False
    if observed.cluster_id:
        return observed.cluster_id != observed.served_id
    # The collection writes its journal before it creates a StatefulSet, so somebody has deleted the journal.
    return (
        OPTIONS in annotations_of(observed.statefulset) and observed.names.journal not in observed.objects["ConfigMap"]
    )


def has_confirmed_served_id(spec: Spec, observed: Observed) -> bool:
    """Return whether the user has confirmed the id. The cluster's name would not do: inventories contain that."""
    return bool(observed.served_id) and spec.confirm == observed.served_id


def is_other_database_accepted(spec: Spec, observed: Observed) -> bool:
    return serves_other_database(observed) and has_confirmed_served_id(spec, observed)


def describe_other_database(observed: Observed) -> str:
    """Return which database the pods serve, and where the data of the recorded one may still be."""
    recorded = f"this cluster was {observed.cluster_id}"
    if not observed.cluster_id:
        recorded = "the journal and the claims that recorded this cluster's id are gone"
    places = [
        *(f"in {volume['spec']['local']['path']} on {kube_node_of(volume)}" for volume in observed.volumes.values()),
        "on a disk that is not mounted",
        "on a PersistentVolume that kubectl get pv shows as Released",
    ]
    return (
        f"the pods serve ANOTHER DATABASE, which may be empty: its id is {observed.served_id}, but {recorded}. "
        f"The old data may still be {', '.join(places)}, or in backups"
    )


def list_other_database_remedies(observed: Observed) -> tuple[Remedy, Remedy, Remedy]:
    """Return the remedies: the old store, the removal before a rebuild, and the acceptance of the new database."""
    removal = {"confirm": observed.names.name, "volumes": "archive", "deletion_protection": False}
    return (
        Remedy(first="If you find the old store, give it back to the pod and restart the pod."),
        Remedy("remove", removal, first=_CHECK_BACKUPS, is_decision=True),
        Remedy("deploy", {"confirm": observed.served_id}, is_decision=True),
    )


def describe_other_database_remedies(observed: Observed) -> str:
    old_store, removal, acceptance = list_other_database_remedies(observed)
    old_backups = {"restore_cluster": f"{observed.names.name}-{observed.cluster_id[:8]}"} if observed.cluster_id else {}
    rebuild = Remedy("rebuild", old_backups)
    return (
        f"{old_store.first} {removal.first} Only then put the present data aside with "
        f"`{removal.format_command()}`, and run `{rebuild.format_command()}`. To accept the new "
        f"database, run `{acceptance.format_command()}`."
    )


def refuse_other_database(spec: Spec, observed: Observed) -> None:
    """Raise Refusal if the pods serve another database that the user has not accepted."""
    if serves_other_database(observed) and not is_other_database_accepted(spec, observed):
        raise Refusal(
            describe_other_database(observed),
            Reason.CLUSTER_ID,
            describe_other_database_remedies(observed),
            remedies=list_other_database_remedies(observed),
            resumable=False,
        )
