#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_stream
short_description: Keep a summary of a time series in another table of a KaiwuDB cluster in Kubernetes
version_added: 1.2.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Creates, changes or drops one stream. A stream continuously writes the result of a query on a time series into another table, such as one row an hour
    instead of one a second.
  - It first processes the rows that exist already, and also counts rows that arrive late. Both tables must exist.
  - While a stream exists, the columns of its tables cannot change, and the tables cannot be dropped.
options:
  stream:
    description:
      - Name of the stream.
    type: str
    required: true
  state:
    description:
      - V(present) creates or changes the stream. V(absent) drops it. Its table and the rows in it always stay.
    type: str
    choices: [present, absent]
    default: present
  table:
    description:
      - Table into which the stream writes, such as V(plant.hourly). It needs a column for each name in O(query).
      - Needed with O(state=present).
    type: str
  query:
    description:
      - The C(SELECT), with C(AS) for every column. The first two must be "first(ts)" and "last(ts)", the last part of C(GROUP BY) a C(time_bucket) or
        another window.
      - If the query changes, the stream is created again and recomputes the rows that the source still has. If its windows differ, give it another O(table).
      - Needed with O(state=present).
    type: str
  options:
    description:
      - Options of C(CREATE STREAM), such as C(sync_time) (how long to wait for late rows) and C(enable).
      - C(process_history) is V(on) and C(ignore_expired) is V(off) by default. Otherwise the stream would skip rows while nodes restart.
        A relational O(table) allows only the opposite values, and gets those.
    type: dict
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
"""

EXAMPLES = r"""
- name: Keep one row an hour for each device
  kaiwudb.kubernetes.kaiwudb_stream:
    name: orders
    namespace: orders
    stream: hourly
    table: history.hourly
    query: >-
      SELECT first(ts) AS ts, last(ts) AS until, avg(temperature) AS temperature, device AS device
      FROM plant.measurements GROUP BY device, time_bucket(ts, '1h')
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders-0: create stream hourly into history.public.hourly; stream hourly: process_history = on; stream hourly: enable = on"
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
  sample: ["DROP STREAM \"hourly\""]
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
  description: Code of the failure, one of those of M(kaiwudb.kubernetes.kaiwudb_sql), V(not_found) or V(invalid_option).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_stream import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
