#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_db
short_description: Create, change or drop a database of a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Creates, changes or drops one database. It is either relational or for time series.
options:
  db:
    description:
      - Name of the database. Upper and lower case matter.
    type: str
    required: true
  state:
    description:
      - V(present) creates or changes the database. V(absent) drops it; if it has tables, this also needs O(drop_tables=true).
    type: str
    choices: [present, absent]
    default: present
  engine:
    description:
      - The kind of database. It cannot change later.
    type: str
    choices: [relational, time_series]
    default: relational
  retentions:
    description:
      - With O(engine=time_series), how long the database keeps values, such as V(30d) or V(12mon). V(0) keeps them for ever. V(12m) is 12 minutes.
      - A change also reaches the tables that have the database's old value. Tables with a value of their own keep it.
      - A shorter time deletes values, and needs O(confirm).
    type: str
  partition_interval:
    description:
      - With O(engine=time_series), the time that one partition covers, in whole days such as V(10d). It cannot change later.
    type: str
  comment:
    description:
      - Comment of the database.
    type: str
  drop_tables:
    description:
      - With O(state=absent), also drop all tables of the database with their rows.
    type: bool
    default: false
  confirm:
    description:
      - Confirms that values are deleted because O(retentions) is shorter than before. Repeat the name of the database or of the cluster.
    type: str
    version_added: 1.2.0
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
  - module: kaiwudb.kubernetes.kaiwudb_privs
  - module: kaiwudb.kubernetes.kaiwudb_zone
"""

EXAMPLES = r"""
- name: Create a database for time series that keeps rows for a year
  kaiwudb.kubernetes.kaiwudb_db:
    name: orders
    namespace: orders
    db: plant
    engine: time_series
    retentions: 1y
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders-0: create database plant for time series: values older than 1 year are deleted"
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
  sample: ["CREATE TS DATABASE \"plant\" RETENTIONS 31536000s"]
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
  description: Code of the failure, one of those of M(kaiwudb.kubernetes.kaiwudb_sql), V(database_not_empty), V(database_fixed) or V(invalid_option).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_db import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
