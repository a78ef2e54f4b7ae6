#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""A KaiwuDB cluster that was made by hand or with Helm is taken over as it runs."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_cluster_adopt
short_description: Take over a KaiwuDB cluster that was made without this collection
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Takes over a cluster that was created with C(kubectl), from manifests or with Helm, and returns its options. No pod restarts; data, addresses and Services
    stay.
  - Its objects also get the collection's labels. The selector of a StatefulSet cannot be changed, so the StatefulSet is created again for its running pods,
    with their template.
  - If the takeover would need a restart, the run refuses, lists all reasons and changes nothing.
  - If the task is killed, run it again and it continues. For a cluster that already belongs to the collection it only returns the options.
  - The pods keep their start command, probes and ports until changed options restart them, after the usual gates.
  - The old tool must not manage the objects any more. C(helm uninstall) would delete them; delete the release's Secrets (C(owner=helm)) instead.
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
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
  name:
    description:
      - Name of the StatefulSet. It becomes the cluster's name.
      - Not needed if the namespace has only one KaiwuDB cluster. If there are several, the run lists them and changes nothing.
    type: str
  namespace:
    description:
      - Namespace that holds the cluster.
    type: str
    required: true
  engine:
    description:
      - The database, V(kwdb), V(kwdb2) or V(bini). Only needed if the name of the image does not show it.
    type: str
  binary:
    description:
      - Path of the database binary in the image. Only needed if it is not the usual one and the start command does not show it.
    type: str
  cluster_domain:
    description:
      - DNS domain of the Kubernetes cluster, if it is not C(cluster.local).
    type: str
  certificates_secret:
    description:
      - For a secure cluster, the Secret with C(ca.crt), C(node.crt), C(node.key), C(client.root.crt) and C(client.root.key).
      - By default a Secret that the pods mount and that has all of them.
    type: str
  max_runtime:
    description:
      - Seconds after which the run stops with success and RV(in_progress=true). The same run again continues. V(0) means no limit.
    type: str
  wait_timeout:
    description:
      - Seconds without any change after which a run stops waiting and fails.
    type: str
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_cluster
"""

EXAMPLES = r"""
- name: Look whether the cluster can be taken over
  kaiwudb.kubernetes.kaiwudb_cluster_adopt:
    namespace: default
  check_mode: true
  register: found

- name: Show its variables for the inventory
  ansible.builtin.debug:
    var: found.variables

- name: Take the cluster over
  kaiwudb.kubernetes.kaiwudb_cluster_adopt:
    name: bini
    namespace: default
"""

RETURN = r"""
variables:
  description: Variables that describe the cluster in an inventory. Defaults are left out, and so are values that look like a password.
  returned: success
  type: dict
  sample: {kaiwudb_name: bini, kaiwudb_namespace: default, kaiwudb_image: "docker.io/kwdb/kwdb:3.2.1", kaiwudb_replicas: 3, kaiwudb_security: insecure}
found:
  description: Description of the cluster as lines to read. It also has what no variable can express.
  returned: success
  type: list
  elements: str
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
obstacles:
  description: With RV(reason=not_adoptable), everything that prevents the takeover, each with what to do.
  returned: failure
  type: list
  elements: str
reason:
  description: Code of the failure, such as V(not_adoptable), V(several_clusters), V(not_kaiwudb), V(certificates_missing) or V(no_cluster).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_cluster_adopt import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
