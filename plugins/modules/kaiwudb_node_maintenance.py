#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""A Kubernetes node is emptied of a KaiwuDB cluster's pods, or taken back."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_node_maintenance
short_description: Drain a Kubernetes node for maintenance without harm to a KaiwuDB cluster, and take it back
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - V(drained) checks the gates, lets the database wait longer before it replaces missing replicas (C(server.time_until_store_dead)), cordons the Kubernetes
    node and evicts this cluster's pods, within their disruption budget. A pod with a local volume then stays Pending until the node is back.
  - V(ready) uncordons the node, waits until every pod is ready and live, restores the old setting, and waits until all ranges are whole. If somebody else had
    cordoned the node (it lacks the annotation C(kaiwudb.kubernetes/cordoned)), it stays cordoned. If a pod waits for it, the task says so
    (RV(reason=cordoned_by_others)).
  - The cluster's journal keeps the old setting. A run that fails outside the window restores it. After a killed run the next plain run of
    M(kaiwudb.kubernetes.kaiwudb_cluster) restores it when every pod is ready, and until then says who maintains the node.
  - Pods of others are left alone. If several clusters have pods on the node, use one task for each. Cordoning twice is no change.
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
  kubernetes_node:
    description:
      - The Kubernetes node, by its name.
    type: str
    required: true
  state:
    description:
      - V(drained) before the maintenance, V(ready) after it.
    type: str
    required: true
    choices: [drained, ready]
  window:
    description:
      - How long the node may be away before the others create new replicas of its data, such as V(3h), V(90m) or a number of seconds, at least 75 seconds. If
        a longer time is already set, it stays.
      - By default V(3h).
    type: str
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_node_replace
"""

EXAMPLES = r"""
- name: Drain worker3 before its kernel is patched
  kaiwudb.kubernetes.kaiwudb_node_maintenance:
    name: orders
    namespace: orders
    kubernetes_node: worker3
    state: drained
    window: 90m

- name: Take worker3 back afterwards
  kaiwudb.kubernetes.kaiwudb_node_maintenance:
    name: orders
    namespace: orders
    kubernetes_node: worker3
    state: ready
"""

RETURN = r"""
kubernetes_node:
  description: The Kubernetes node.
  returned: success
  type: str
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
  description: Code of the failure, such as V(nodes_live), V(ranges_underreplicated), V(several_pods) or V(timeout).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_node_maintenance import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
