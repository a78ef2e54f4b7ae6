#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""One node of a KaiwuDB cluster leaves, or comes back."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_node_decommission
short_description: Decommission a node of a KaiwuDB cluster, or take it back
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Moves all replicas of one database node to the others and checks twice that none is left; or makes a leaving node active again.
  - It works for any node, also for a dead one or one whose pod is gone. It does not change StatefulSet, pod or volume; RV(follows) says what comes next.
  - To make a cluster smaller use M(kaiwudb.kubernetes.kaiwudb_cluster) with fewer replicas; it does this and the rest.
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
      - The node, as its pod's name (V(orders-3)), an ordinal (V(3)) or a node id (V(id=4)).
    type: str
    required: true
  state:
    description:
      - V(decommissioned) moves all data off the node. V(active) undoes this, until the pod is gone.
    type: str
    default: decommissioned
    choices: [decommissioned, active]
  stall_timeout:
    description:
      - Seconds without a moved replica after which the decommission counts as stalled.
      - Default is ten times as long as the largest range needs at the database's snapshot rate, at least 300.
    type: str
  on_failure:
    description:
      - What to do if no replica moves any more. V(stop), the default, keeps the node leaving, and the same run again continues. V(rollback) makes it active
        again.
    type: str
"""

EXAMPLES = r"""
- name: Move all data off a node whose disk is failing
  kaiwudb.kubernetes.kaiwudb_node_decommission:
    name: orders
    namespace: orders
    node: orders-2

- name: Keep the node after all
  kaiwudb.kubernetes.kaiwudb_node_decommission:
    name: orders
    namespace: orders
    node: orders-2
    state: active

- name: Decommission a dead node that will not come back
  kaiwudb.kubernetes.kaiwudb_node_decommission:
    name: orders
    namespace: orders
    node: id=4
"""

RETURN = r"""
node:
  description: Id, address and pod of the node. After a failure only the pod's name.
  returned: always
  type: raw
follows:
  description: What you should do next with the pod and the StatefulSet.
  returned: success
  type: str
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
figures:
  description: Number of replicas on the node now and at the start, and replicas moved per second.
  returned: success
  type: dict
"""

from ..module_utils._modules.kaiwudb_node_decommission import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
