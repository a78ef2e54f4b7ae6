#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_restore
short_description: Restore a backup into a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Restores a backup of M(kaiwudb.kubernetes.kaiwudb_backup) into the same cluster or another one, with any number of nodes.
  - It never overwrites or drops anything. If a database or table already exists, the run refuses before it changes anything. An empty database does not matter.
  - It checks the hash of every file before the first statement; O(workers) check theirs when they load them. At the end
    it compares the rows and checksums of every table with those of the backup.
  - After a restore of the whole backup, the backup counts as verified.
  - If a run was interrupted, the next one continues. Until a table is complete, it has a temporary name that ends with the backup's name. So the run never
    changes rows that an application writes.
options:
  backup:
    description:
      - Name of the backup, as M(kaiwudb.kubernetes.kaiwudb_backup_info) lists it. A prefix is enough if it matches only one backup.
      - V(latest) is the newest finished backup. Backups of single tables are only used if there is no other.
    type: str
    default: latest
  cluster:
    description:
      - Name of the cluster that was backed up. By default O(name).
      - If several clusters had this name, the run uses the backups of the cluster into which it restores. If there are none, add the beginning of the cluster's
        id, as in V(orders-1c2d3e4f).
    type: str
  databases:
    description:
      - Databases to restore, as a list. To give them new names, use a dictionary (old name to new name) or V(shop=shop_old). By default all databases.
    type: raw
  tables:
    description:
      - 'Restore only these tables, into existing databases. Give a dictionary of their names in the backup and their new names, such as
        V({"shop.orders": "shop.orders_before"}).'
      - They are restored without foreign keys.
    type: dict
  include:
    description:
      - What to restore in addition to databases. Existing users stay as they are. Grants are restored for users who exist.
      - Restored users have no passwords, unless the backup contains them. Encrypted ones need O(key).
    type: list
    elements: str
    choices: [users, grants, zones, settings]
    default: []
  workers:
    description:
      - Number of workers, the pods that load time series inside Kubernetes. They continue if the run is interrupted.
      - They need a bucket, or the claim of the cluster's scheduled backups.
      - With V(0), the run loads the rows itself. It also does so, with a warning, if the workers cannot do their work.
      - "Default: 4 for 50 million values or more, else 0."
    type: int
    version_added: 1.4.0
  accept_differences:
    description:
      - What to do if a restored table differs from the backup.
      - V(true) gives the table its name. V(false) keeps its temporary name, restores everything else, and then fails with RV(reason=differs).
    type: bool
    version_added: 1.1.0
    default: false
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.sql_login
  - kaiwudb.kubernetes.backups
  - kaiwudb.kubernetes.backups.store
  - kaiwudb.kubernetes.backups.parallel
  - kaiwudb.kubernetes.backups.key
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
    details:
      - Checks every file, and whether a database or table already exists.
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - A second run refuses, because the databases or tables exist.
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_backup
  - module: kaiwudb.kubernetes.kaiwudb_backup_info
"""

EXAMPLES = r"""
- name: Restore everything into a new cluster
  kaiwudb.kubernetes.kaiwudb_restore:
    name: orders-new
    namespace: orders
    cluster: orders
    location: s3://backups/kaiwudb
    include: [users, grants, zones, settings]

- name: Restore one database under another name
  kaiwudb.kubernetes.kaiwudb_restore:
    name: orders
    namespace: orders
    location: s3://backups/kaiwudb
    databases:
      shop: shop_of_yesterday
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders: restored 12 tables of backup orders-1c2d3e4f/20261219T080000Z-5a2b, 35733 rows; rows and checksums are as of 2026-12-19T08:00:00Z"
backup:
  description: The backup that was restored.
  returned: success
  type: dict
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
    only:
      description: Databases or tables that it was limited to; empty if it has everything.
      type: list
      version_added: 1.1.0
      elements: str
    verified:
      description: Result of the last restore of the whole backup, with C(good), C(at), C(cluster) and C(tables). V(null) if there was none.
      type: dict
tables:
  description: Comparison of each table with the backup. Tables that an earlier run has restored are not in the list.
  returned: success
  type: list
  elements: dict
  contains:
    table:
      description: Name of the table in the cluster.
      type: str
    rows:
      description: Number of rows in the backup.
      type: int
    found:
      description: Number of rows in the cluster.
      type: int
    same:
      description: Whether the table has exactly the rows of the backup.
      type: bool
    whole:
      description: Whether the table has every row of the backup. It may also have other rows.
      type: bool
      version_added: 1.1.0
    differences:
      description: The differences as text. Empty if there are none.
      type: str
      version_added: 1.1.0
left_out:
  description: What was not restored, each with the reason.
  returned: success
  type: dict
status:
  description: The result as lines to read, one for each table.
  returned: success
  type: list
  elements: str
did:
  description: Short summary of what was done. Empty in check mode.
  returned: success
  type: str
  sample: 12 tables, 35733 rows
took:
  description: Duration of the run, as text.
  returned: success
  type: str
  sample: 1 min 17 s
identity:
  description:
    - Whether the backup has the cluster's identity and O(key) has V(opened) it, or it stayed V(closed) without a key, or there is V(none).
    - V(wrong_key) if O(key) does not open it. That is a failure only if O(include) has users or settings.
  returned: success
  type: str
  version_added: 1.3.0
seconds:
  description: Duration of the run.
  returned: success, except in check mode
  type: float
  version_added: 1.3.0
history_seconds:
  description: The part of RV(seconds) for checking files and loading time series. M(kaiwudb.kubernetes.kaiwudb_rebuild) lets clients in before that.
  returned: success, except in check mode
  type: float
  version_added: 1.3.0
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
reason:
  description:
    - Code of the failure, one of those of M(kaiwudb.kubernetes.kaiwudb_sql) or one of the following.
    - V(exists) means that a database or table already exists, V(damaged) that a file of the backup has changed, V(differs) that a table differs from the
      backup, V(unfinished) that the backup is incomplete, V(locked) that another run is working on the cluster, V(destination) that the backup cannot be read,
      V(not_found) that something does not exist, V(invalid_option) that an option is wrong, V(wrong_key) that O(key) does not open the identity.
    - V(paused) means that the cluster is paused, V(lock_lost) that another run has taken the lock. The next run continues an interrupted restore.
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_restore import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
