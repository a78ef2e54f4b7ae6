#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_zone
short_description: Set the number and location of replicas in a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Sets for a database, a table or a system range how many replicas its data has, where they are, and how long deleted rows are kept.
  - Options that are not given stay as they are. A table inherits them from its database, and a database from the range V(default).
options:
  database:
    description:
      - Name of the database.
      - Exactly one of O(database), O(table) and O(range) is needed.
    type: str
  table:
    description:
      - Name of the table, such as V(shop.orders).
    type: str
  range:
    description:
      - Name of the system range. V(default) applies to all data without a value of its own.
    type: str
    choices: [default, meta, liveness, system, timeseries]
  num_replicas:
    description:
      - Number of replicas, V(1), V(3) or more. The cluster needs at least as many nodes.
    type: int
  gc_ttlseconds:
    description:
      - Seconds for which deleted and overwritten rows are kept.
    type: int
  range_min_bytes:
    description:
      - Size in bytes below which ranges are merged.
    type: int
  range_max_bytes:
    description:
      - Size in bytes above which ranges are split.
    type: int
  constraints:
    description:
      - 'Where replicas must be. A list such as V(["+region=east"]) applies to all replicas, a dictionary such as V({"+region=east": 2}) to a number of them.'
      - An empty list removes all constraints.
    type: raw
  state:
    description:
      - V(absent) removes all values of its own, so that it inherits them again.
    type: str
    choices: [present, absent]
    default: present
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
      - Shows every field that differs.
  idempotent:
    support: full
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_db
  - module: kaiwudb.kubernetes.kaiwudb_setting
"""

EXAMPLES = r"""
- name: Keep five replicas of an important database
  kaiwudb.kubernetes.kaiwudb_zone:
    name: orders
    namespace: orders
    database: shop
    num_replicas: 5
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders-0: database shop: num_replicas = 5"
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
  sample: ["ALTER DATABASE \"shop\" CONFIGURE ZONE USING num_replicas = 5"]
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

from ..module_utils._modules.kaiwudb_zone import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
