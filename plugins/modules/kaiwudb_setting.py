#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_setting
short_description: Change a cluster setting of a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Sets one cluster setting, or resets it to its default.
  - V(45m), V(2700s) and V(00:45:00) are the same value. If the database already has it, nothing is changed.
options:
  setting:
    description:
      - Name of the setting. C(SHOW ALL CLUSTER SETTINGS) lists them.
      - C(version) and C(cluster.preserve_downgrade_option) are refused, because upgrades set them.
    type: str
    required: true
  value:
    description:
      - The value, as in C(SET CLUSTER SETTING).
    type: str
  reset:
    description:
      - Reset the setting to its default.
    type: bool
    default: false
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.sql_login
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
    details:
      - Shows the old and the new value. If the setting's name suggests a secret, the values are hidden.
  idempotent:
    support: full
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_zone
"""

EXAMPLES = r"""
- name: Refuse every login without TLS
  kaiwudb.kubernetes.kaiwudb_setting:
    name: orders
    namespace: orders
    setting: server.host_based_authentication.configuration
    value: |-
      hostssl all all all cert-password
      hostnossl all all all reject
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders-0: sql.stats.automatic_collection.enabled = false"
changes:
  description: The changes, as text. In check mode, those that a run would make.
  returned: success
  type: list
  elements: str
queries:
  description: The SQL statements of these changes, without secrets.
  returned: success
  type: list
  elements: str
  sample: ["SET CLUSTER SETTING sql.stats.automatic_collection.enabled = 'false'"]
pod:
  description: The pod that the module connected to.
  returned: success
  type: str
  sample: orders-0
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
reason:
  description: Code of the failure, one of those of M(kaiwudb.kubernetes.kaiwudb_sql) or V(invalid_option).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_setting import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
