#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""The local volumes of one KaiwuDB cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_local_volume
short_description: Create or remove the local volumes of a KaiwuDB cluster
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Creates one PersistentVolume for each pod without a volume. It belongs to the claim of that pod and to one Kubernetes node.
  - M(kaiwudb.kubernetes.kaiwudb_cluster) does the same as part of its own plan. Use this module to create volumes beforehand, or with other rights than the
    database.
  - Volumes that exist are never moved. Which node gets which ordinal is computed (fewest volumes first, by zone and then by node) and returned in the plan.
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run
  - kaiwudb.kubernetes.cluster.volumes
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
  state:
    description:
      - V(present) creates missing volumes.
      - V(absent) does with unused volumes what O(volumes) says; V(retain) does nothing.
    type: str
    default: present
    choices: [present, absent]
"""

EXAMPLES = r"""
- name: Create volumes for three nodes on certain Kubernetes nodes
  kaiwudb.kubernetes.kaiwudb_local_volume:
    name: orders
    namespace: orders
    image: docker.io/kwdb/kwdb:3.2.2
    replicas: 3
    storage_size: 500Gi
    local_path: /data/kaiwudb
    local_nodes: [w1, w2, w3]

- name: Erase the volumes that remain of a removed cluster
  kaiwudb.kubernetes.kaiwudb_local_volume:
    name: orders
    namespace: orders
    image: docker.io/kwdb/kwdb:3.2.2
    state: absent
    volumes: wipe
    confirm: orders
"""

RETURN = r"""
steps:
  description: Ids of the steps that were done. In check mode, of those that a run would do.
  returned: always
  type: list
  elements: str
  sample: [volume/orders-0, volume/orders-1, volume/orders-2]
plan:
  description: The plan. Its C(placement) has the Kubernetes node of each pod's volume, and why it was chosen.
  returned: always
  type: dict
"""

from ..module_utils._modules.kaiwudb_local_volume import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
