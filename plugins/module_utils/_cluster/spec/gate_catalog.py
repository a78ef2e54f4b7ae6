# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lists the gates, for plans, refusals, the option `waive` and docs/en/gates.md.

The functions that check them are in the folder gates. Those for the restart of a pod are in
steps/rollout/restart_gates.py.
"""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class GateRule:
    """A gate: a condition that must hold before a disruptive step. The documentation shows these entries as a table."""

    name: str
    before: str
    text: str
    why_not: str = ""  # why it cannot be waived; empty where it can
    mends: bool = False  # whether waiting may help: a run then waits before it refuses
    figures: bool = False  # whether waiting helps only while its value is unknown


GATE_RULES = (
    GateRule(
        "engine_answers",
        "scale in, upgrade, replace, drain, stop, finalise",
        "a database node answers the command `node status`",
        "without an answer no other gate can be checked",
        figures=True,  # if pods are ready, the database is only busy
    ),
    GateRule(
        "nodes_live",
        "scale in, upgrade, drain, stop, finalise",
        "the database reports every node of the cluster as live and available",
    ),
    GateRule(
        "nodes_settled",
        "scale in, upgrade, drain, stop, finalise",
        "no other database node is joining, leaving or upgrading",
        mends=True,
    ),
    GateRule(
        "ranges_unavailable",
        "scale in, upgrade, replace, drain, stop, finalise",
        "every range has a majority of live replicas",
        "data could be lost",
        figures=True,  # after the death of a node, others may seem dead for a while
    ),
    GateRule(
        "ranges_underreplicated",
        "scale in, upgrade, drain, stop",
        "every range has as many live replicas as it should have",
        mends=True,
    ),
    GateRule(
        "ranges_steady",
        "scale in, upgrade, drain, stop",
        "all ranges are whole in two checks 15 s apart, with no restart between them (the database notices a dead node only after some seconds)",
        mends=True,
    ),
    GateRule(
        "nodes_caught_up",
        "upgrade, drain",
        "no node is behind with the writes that it missed while it was down",
        mends=True,
    ),
    GateRule(
        "node_dead",
        "replace",
        "the database reports the lost node as not live, or as decommissioned and empty",
        "the replicas of a live node must move first (playbook `decommission`)",
        figures=True,  # a node that has just died counts as live for some seconds
    ),
    GateRule(
        "process_ended",
        "replace",
        "the old pod cannot keep running beside the new one: its Kubernetes node answers, is out of service or deleted, or you set `lost: true`",
        "only `lost: true` confirms this",
    ),
    GateRule(
        "majority_steady",
        "replace",
        "every range has a majority of live replicas in two checks 15 s apart",
        "a node that has just failed would still count as live",
        mends=True,
    ),
    GateRule(
        "jobs_running",
        "scale in, upgrade, drain, stop, remove",
        "the database runs no schema change, import, restore, backup or rebalancing of a table",
        mends=True,
    ),
    GateRule(
        "claims_kept",
        "upgrade, drain, stop, start",
        "the PersistentVolumeClaim of every pod exists, has its volume and is not being deleted",
        "the pod would start without its data",
    ),
    GateRule(
        "place_kept",
        "upgrade, restart with a new PersistentVolumeClaim, turning TLS on or off",
        "every pod could start again on its Kubernetes node, which is not cordoned, has no new taint and is large enough (checked if the "
        "account may read nodes). The namespace's quotas also have room for the pod",
        figures=True,  # a Kubernetes node may not answer for a moment
    ),
    GateRule(
        "majority_kept",
        "drain, repair",
        "every range keeps a majority of live replicas while the node is down",
        "some data would be unavailable during the maintenance",
    ),
    GateRule(
        "nodes_needed",
        "scale in",
        "enough nodes remain for the zone configuration with the most replicas, and at least three",
        "the node could never move all its data away",
    ),
    GateRule(
        "zone_constraints",
        "scale in",
        "the remaining nodes can satisfy the constraints of each zone configuration",
        "the node could never move all its data away",
    ),
    GateRule(
        "ranges_can_move",
        "scale in, replace",
        "no database setting and no full disk prevents that the node's replicas are copied to other nodes",
    ),
    GateRule(
        "one_node",
        "scale in",
        "exactly one live database node has the pod's address",
        "the wrong node could be decommissioned",
    ),
    GateRule(
        "space",
        "scale in, also while data moves; repair",
        "the data fits on the remaining live nodes. Each disk may be up to 85 % full afterwards. "
        "A disk that is already more than 85 % full may receive 1 % of its size, up to 92 %. "
        "Each receiver also has room for a temporary copy of the largest range",
        figures=True,
    ),
    GateRule(
        "replicas_equal",
        "scale in and out and replace, also during and after them; and after a rolling restart",
        "no replica of a time series is [damaged or suspect](damaged-replicas.md). For a replacement, a sound replica of each range remains",
    ),
    GateRule(
        "rollout_idle",
        "scale in, turning TLS on or off",
        "no earlier change of the StatefulSet is still being rolled out",
        "two changes at once could stop the majority of the nodes",
    ),
    GateRule(
        "emptied",
        "a decommissioned node's pod is deleted, or its data archived or erased",
        "no range has a replica on this node any more",
        "the replicas on this node would be lost",
    ),
    GateRule(
        "version_path",
        "upgrade",
        "the database can change from its present release to the new one, and this way is not known to fail",
        "nodes would crash, or the new release could not read the data",
    ),
    GateRule(
        "rolling_proven",
        "rolling upgrade, restart, scale out, replace",
        "there are no time series, or the release of the new pod is proven to run beside those of the other pods",
    ),
    GateRule(
        "series_readable",
        "downgrade, rollback",
        "there are no time series, or the older release is proven to read what the newer one has written",
    ),
    GateRule(
        "snapshot_possible",
        "upgrade with a snapshot",
        "all nodes serve with one image, and the storage has VolumeSnapshots, reflinks, or room for a copy that leaves the disks 85 % full at most",
        "leave out `upgrade_snapshot` instead",
    ),
    GateRule(
        "rollback_backup",
        "rollback to a snapshot",
        "a backup saves what was written since the upgrade, and its rows of time series come back",
    ),
    GateRule(
        "setting_lasts",
        "upgrade to 3.2",
        "the setting `ts.raft_log.sync_period` has been in force for five minutes",
        "earlier writes could be lost",
        mends=True,
    ),
    GateRule(
        "image_pullable",
        "upgrade, after the pre-pull",
        "the new image has run once on every Kubernetes node with a ready pod (`pre_pull: false` skips this)",
        "a pod that has stopped might not start again",
        mends=True,  # the step before it pulls the image
    ),
    GateRule(
        "template_expected",
        "restart or upgrade with changed options",
        "a dry run changes only those fields of the pod template that belong to the changed options",
    ),
    GateRule(
        "one_build",
        "finalise",
        "every node runs the new release",
        "a node of the old release could no longer read its data",
    ),
    GateRule(
        "never_initialised",
        "initialise",
        "the cluster was never initialised: there is no ready pod, and no cluster id in journal, claims or volumes",
        "a second `init` would create a second cluster",
    ),
    GateRule(
        "confirmed",
        "remove",
        "`confirm` is the cluster's name",
        "`confirm` protects you from removing the wrong cluster",
    ),
    GateRule(
        "protected",
        "remove",
        "the cluster has no user tables, or `deletion_protection` is false",
        "only `deletion_protection: false` confirms this",
    ),
)


BY_NAME = {rule.name: rule for rule in GATE_RULES}
WAIVABLE = tuple(rule.name for rule in GATE_RULES if not rule.why_not)
