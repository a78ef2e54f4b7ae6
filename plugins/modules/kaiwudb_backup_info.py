#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_backup_info
short_description: List the backups of KaiwuDB clusters, and check their age
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Lists the backups of M(kaiwudb.kubernetes.kaiwudb_backup), the newest first. The cluster itself is not needed for this.
  - With O(max_age) or O(max_verified_age) the module fails if the newest backup is too old. So you notice when scheduled backups have stopped.
  - With O(namespace) it warns if the cluster is empty or nearly so, and has taken the place of one with backups. With a greatest age it then fails.
options:
  cluster:
    description:
      - Name of the cluster that was backed up. By default all clusters.
    type: str
  namespace:
    description:
      - Namespace of that cluster. If it is given and the cluster answers, RV(schedule) describes its scheduled backups.
      - RV(newest), RV(newest_verified) and their ages are then only about this cluster, although others may have the same name.
    type: str
  max_age:
    description:
      - Greatest age of the newest backup, such as V(26h) or V(7d).
    type: str
  max_verified_age:
    description:
      - Fail if the newest verified backup is older than this, such as V(8d).
      - A backup is verified when it was restored and compared. A verification of a sample also counts.
    type: str
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.backups
  - kaiwudb.kubernetes.backups.store
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.info_module
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_backup
  - module: kaiwudb.kubernetes.kaiwudb_restore
"""

EXAMPLES = r"""
- name: Fail unless there is a backup of the last 26 hours and a verified one of the last 30 days
  kaiwudb.kubernetes.kaiwudb_backup_info:
    cluster: orders
    location: s3://backups/kaiwudb
    max_age: 26h
    max_verified_age: 30d
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "14 backups in s3://backups/kaiwudb; newest: 7 h old, newest verified: 30 h old"
location:
  description: Where the backups are stored.
  returned: always
  type: str
  version_added: 1.1.0
table:
  description: The list RV(backups) as a table to read, line by line. The module also prints it.
  returned: always
  type: list
  version_added: 1.1.0
  elements: str
backups:
  description: All backups, the newest first.
  returned: always
  type: list
  elements: dict
  contains:
    name:
      description: Name of the backup. It begins with the backup's time.
      type: str
    cluster:
      description: Name, namespace, id and version of the cluster that was backed up.
      type: dict
    at:
      description: The time as of which the rows were read (UTC).
      type: str
    finished:
      description: When the backup was complete (UTC). An incomplete one has V(null) and cannot be restored.
      type: str
    databases:
      description: Databases in the backup.
      type: list
      elements: str
    tables:
      description: Number of tables.
      type: int
    rows:
      description: Number of rows.
      type: int
    size:
      description: Size of all its files in bytes.
      type: int
    added:
      description: Bytes that this backup itself has stored. Unchanged data is stored with older backups.
      type: int
      version_added: 1.1.0
    left_out:
      description: What the backup does not contain, each with the reason.
      type: dict
    lacks:
      description: The tables or rows that could not be read, or that may have wrong values. Such a backup does not count as the newest one.
      type: list
      elements: str
      version_added: 1.6.0
    only:
      description: Databases or tables that it was limited to; empty if it has everything.
      type: list
      version_added: 1.1.0
      elements: str
    reaches:
      description: The time before which it lacks values of time series, because the next backups save them. V(null) if it has all.
      type: str
      version_added: 1.4.0
    verified:
      description: Result of the last restore of the whole backup, with C(good), C(at), C(cluster) and C(tables). V(null) if there was none.
      type: dict
schedule:
  description: >-
    State of the cluster's scheduled backups, as in RV(kaiwudb.kubernetes.kaiwudb_cluster_info#module:backup). V(null) if there is no schedule or the cluster
    does not answer.
  returned: always
  type: dict
  version_added: 1.1.0
said:
  description: Problems of the scheduled backups, and a backup that is running, as lines to read.
  returned: always
  type: list
  version_added: 1.1.0
  elements: str
others:
  description: Other clusters with the name O(cluster) whose backups RV(backups) contains, by the names that M(kaiwudb.kubernetes.kaiwudb_restore) accepts.
  returned: always
  type: list
  version_added: 1.2.0
  elements: str
unreadable:
  description: Folders of backups that have damaged, missing or archived files, or come from a newer release of this collection, each with what to do.
  returned: always
  type: dict
  version_added: 1.1.0
newest:
  description: >-
    The newest complete backup. V(null) if there is none. A backup of single tables does not count, nor one of a past moment that lacks the time series.
  returned: always
  type: dict
newest_verified:
  description: The newest verified backup. V(null) if there is none.
  returned: always
  type: dict
reason:
  description:
    - Code of the failure. V(backup_too_old) means that the newest backup is too old, V(destination) that the backups cannot be read, V(invalid_option) that
      an option is wrong.
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_backup_info import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
