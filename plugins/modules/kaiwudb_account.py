#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_account
short_description: An account for Ansible with the rights that this collection needs
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Creates a ServiceAccount with a Role in one namespace, and on request a ClusterRole. An administrator of Kubernetes runs it once.
  - C(examples/rbac) lists the rights and what each is for. Run the module again after an update of the collection.
  - A missing namespace is created.
  - With O(lasting) one kubeconfig serves all clusters, also from AWX.
options:
  namespace:
    description:
      - Namespace that holds the clusters, and the account.
    type: str
    required: true
  account:
    description:
      - Name of the ServiceAccount, its Role and their binding.
    type: str
    default: kaiwudb-ansible
  cluster_wide:
    description:
      - Whether the account also gets cluster-wide rights. Local volumes, the maintenance of Kubernetes nodes and new namespaces need them.
      - By default an existing account keeps what it has.
    type: bool
  login_secrets:
    description:
      - Secrets of declared users, as V(NAMESPACE/NAME). For those in other namespaces, the account gets a Role there that names exactly these Secrets.
      - The playbook C(account) takes them from C(kaiwudb_users). Rights that the account has already stay, until O(state=absent).
    type: list
    elements: str
    default: []
    version_added: 1.3.0
  dest:
    description:
      - Path of a kubeconfig for the account, on the machine that runs the module. Only its owner can read the file.
      - Each run writes it again with a new token, unless O(lasting) is given.
    type: path
  lasting:
    description:
      - V(true) gives O(dest) a token that lasts until the account is deleted, and keeps the file's entries for other Kubernetes clusters. So you get one file
        for all clusters, with a context for each. It needs no other file and no login program.
      - A Secret beside the account keeps the token. Other tokens end after the time that the API server allows, often a day.
      - Each context has one account. If a second namespace uses the same context, the account of the first one gets its rights there.
    type: bool
    default: false
    version_added: 1.1.0
  hours:
    description:
      - Hours until the token ends, without O(lasting). The API server may allow fewer.
    type: int
    default: 24
  renew_after:
    description:
      - How old a token must be for O(state=renewed) to replace it, such as V(30d) or V(12h).
    type: str
    default: 30d
    version_added: 1.1.0
  state:
    description:
      - V(absent) deletes the account and its rights, and its tokens end at once. The namespace stays.
      - V(renewed) only replaces the token in O(dest), which must be a lasting one. The account itself may do this. The old token works until the next
        renewal, so running jobs can continue.
    type: str
    choices: [present, absent, renewed]
    default: present
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
    details:
      - Shows the names of the objects.
  idempotent:
    support: partial
    details:
      - O(dest) gets a new token each time, unless O(lasting) is given.
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_cluster
"""

EXAMPLES = r"""
- name: An account for the clusters in namespace orders, which have local volumes
  kaiwudb.kubernetes.kaiwudb_account:
    kubeconfig: ~/.kube/admin
    namespace: orders
    cluster_wide: true
    dest: orders.kubeconfig

- name: One kubeconfig for the clusters of two contexts, for AWX
  kaiwudb.kubernetes.kaiwudb_account:
    context: "{{ item }}"
    namespace: orders
    dest: awx.kubeconfig
    lasting: true
  loop: [eu-1, us-1]
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
objects:
  description: Objects that were created or changed, and with C(-) before the name those that were deleted. In check mode, those that a run would change.
  returned: success
  type: list
  elements: str
  sample: ["ServiceAccount/kaiwudb-ansible", "Role/kaiwudb-ansible", "RoleBinding/kaiwudb-ansible"]
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
reason:
  description: Code of the failure, such as V(invalid_option).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_account import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
