#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""A lost node of a KaiwuDB cluster is replaced by an empty one."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_node_replace
short_description: Replace a node of a KaiwuDB cluster whose Kubernetes node or disk is lost
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Finds out what a database node has lost (its Kubernetes node, its disk, or its place), checks that every range has a majority of its replicas elsewhere,
    and decommissions the dead node.
  - Then it deletes the claim and the volume, and creates a volume on another Kubernetes node. The pod comes back empty, as a new node. The module waits until
    the old node has no replicas and all ranges are whole.
  - If a range would lose its majority, the module names the range and changes nothing. If the task is killed, run it again and it continues.
  - If somebody emptied a node's volume by hand (two rows with one address), the same task cleans up.
  - A live node whose replicas of time series are damaged or suspect is stopped first, and its old store is kept. Then RV(loss) has the C(kind) V(damaged).
  - The module replaces no other live node. To move one, decommission it first (M(kaiwudb.kubernetes.kaiwudb_node_decommission)), then replace it.
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.run.limits
  - kaiwudb.kubernetes.run
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
  idempotent:
    support: full
options:
  node:
    description:
      - The node, as its pod's name (V(orders-3)) or an ordinal (V(3)).
    type: str
    required: true
  kubernetes_node:
    description:
      - Kubernetes node for the new volume. If you put a new disk into the old machine, name the same one as before.
      - By default it is chosen as for a new volume, without the lost one. Only with local volumes.
    type: str
  lost:
    description:
      - V(true) confirms that the old pod will never run again. It is needed if the Kubernetes node does not answer or is cordoned. The pod is then ended by
        force.
      - It is also needed if only the image or the configuration keeps the pod from starting, because its data may be intact.
      - It counts for the Kubernetes node that had the pod when the run began. If the new one is lost too before all ranges are whole, confirm again, together
        with O(kubernetes_node).
      - It is not needed if the Node object is deleted, has the taint C(node.kubernetes.io/out-of-service), or if the node answers.
      - By default V(false).
    type: str
  volumes:
    description:
      - What happens to the old directory, if its Kubernetes node still answers. V(retain) and V(delete) leave it as it is, V(archive) renames it, V(wipe)
        erases it in a pod that checks that nothing is left. The PersistentVolume object is always deleted.
      - V(archive) and V(wipe) do the same with old data of this pod on the new Kubernetes node. They refuse data of another cluster, and V(wipe) also unknown
        data.
      - With C(storage=dynamic) V(retain) and V(archive) keep the old volume aside (reclaim policy C(Retain)). V(retain) loses it if the account may not
        change volumes. Otherwise the storage class decides about it.
      - By default V(retain).
    type: str
  stall_timeout:
    description:
      - Seconds without a moved replica after which the decommission counts as stalled.
      - Default is ten times as long as the largest range needs at the database's snapshot rate, at least 300.
    type: str
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_node_decommission
  - module: kaiwudb.kubernetes.kaiwudb_node_maintenance
"""

EXAMPLES = r"""
- name: Replace orders-2 after its Kubernetes node was deleted
  kaiwudb.kubernetes.kaiwudb_node_replace:
    name: orders
    namespace: orders
    node: orders-2

- name: Replace orders-2 after its Kubernetes node was switched off for good
  kaiwudb.kubernetes.kaiwudb_node_replace:
    name: orders
    namespace: orders
    node: orders-2
    lost: true

- name: Replace orders-2 after worker3 got a new disk
  kaiwudb.kubernetes.kaiwudb_node_replace:
    name: orders
    namespace: orders
    node: orders-2
    kubernetes_node: worker3
"""

RETURN = r"""
pod:
  description: The pod that was replaced.
  returned: success
  type: str
loss:
  description: What the node has lost, with C(kind), C(text) and C(kubernetes_node).
  returned: success
  type: dict
steps:
  description: Ids of the steps that were done. In check mode, of those that a run would do.
  returned: success
  type: list
  elements: str
plan:
  description: The plan with its headline, steps and gates.
  returned: always
  type: dict
progress:
  description: The lines that the run printed while it worked.
  returned: success
  type: list
  elements: str
cluster:
  description: Summary of the cluster, as M(kaiwudb.kubernetes.kaiwudb_cluster) returns it.
  returned: success
  type: dict
in_progress:
  description: Whether O(max_runtime) stopped the run early. The same run again continues.
  returned: success
  type: bool
reason:
  description: Code of the failure, such as V(ranges_unavailable), V(node_dead), V(process_ended) or V(no_node).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_node_replace import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
