#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_privs
short_description: Grant or revoke privileges in a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Grants or revokes privileges on one database and its tables.
  - In KaiwuDB a grant on a database only applies to tables that are created later. So this module also grants the privileges on each existing table.
options:
  roles:
    description:
      - Names of users and roles.
    type: list
    elements: str
    required: true
  database:
    description:
      - Name of the database.
    type: str
    required: true
  privs:
    description:
      - Any of V(ALL), V(CREATE), V(DROP), V(GRANT), V(SELECT), V(INSERT), V(DELETE), V(UPDATE), V(ZONECONFIG) and V(EXECUTE).
    type: list
    elements: str
    required: true
  type:
    description:
      - V(database) means the database itself and tables that are created later, V(table) the existing tables of schema C(public).
    type: str
    choices: [both, database, table]
    default: both
  objs:
    description:
      - Only these tables, such as V(orders) or V(public.orders), and not the database.
    type: list
    elements: str
  state:
    description:
      - V(present) grants the privileges, V(absent) revokes them.
    type: str
    choices: [present, absent]
    default: present
  exclusive:
    description:
      - Also revoke all other privileges on the same database and tables.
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
      - Shows every privilege that is granted or revoked.
  idempotent:
    support: full
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_user
  - module: kaiwudb.kubernetes.kaiwudb_db
"""

EXAMPLES = r"""
- name: Let readers read all present and future tables of shop
  kaiwudb.kubernetes.kaiwudb_privs:
    name: orders
    namespace: orders
    roles: readers
    database: shop
    privs: SELECT
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders-0: readers gets SELECT on database shop; readers gets SELECT on 12 tables of shop"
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
  sample: ["GRANT SELECT ON DATABASE \"shop\" TO \"readers\""]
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

from ..module_utils._modules.kaiwudb_privs import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
