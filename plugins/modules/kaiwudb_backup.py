#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_backup
short_description: Back up a KaiwuDB cluster in Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Reads every row as of one moment, even if reading takes long and applications write meanwhile, and stores it as compressed CSV. The manifest is written
    last. Without it there is no backup.
  - This is no point-in-time recovery. Each backup is complete, but reads and stores only what has changed since the one before. Unchanged data stays in the
    folders of older backups, so do not delete them by hand.
  - Time series have no common moment. The backup has every row that existed when it began, and may have rows that arrived or changed meanwhile. It
    takes old rows from the last backup unless their number or the sums of their values have changed.
  - If a run was interrupted, the next one with the same options continues with the same moment and reads only the missing parts. This works as long as the
    cluster still has the rows of that moment (C(gc_ttlseconds) of its zones, 25 hours by default).
  - The open-source engine has no backup of its own.
options:
  databases:
    description:
      - Databases to back up. By default all of them.
    type: list
    elements: str
  tables:
    description:
      - Back up only these tables, such as V(shop.orders).
    type: list
    elements: str
  as_of:
    description:
      - Back up the data as it was at this time. Give a time before now such as V(-2h), or a time with its time zone such as V(2026-12-19T16:00+08:00) or
        V(2026-12-19 16:00 Asia/Shanghai). By default the present time.
      - A time without a time zone, such as V(2026-12-19 08:00:00), is UTC. RV(backup.at) returns the time in UTC.
      - With an earlier time you can bring back a table that was dropped or emptied since, as long as the cluster still has its rows.
    type: str
  passwords:
    description:
      - Whether the backup contains the hashes of passwords. Everybody who can read the backup can then try to guess the passwords.
      - Prefer O(key), which saves them encrypted.
    type: bool
    default: false
  reread:
    description:
      - Whether to read everything from the database and take nothing from the last backup.
      - Use it once after you have restored the database's volumes from copies that the storage made.
      - Also use it after a correction of old time series rows that leaves their counts and sums as they were. Examples are a changed text or other value
        that is not a number, shifted timestamps, swapped values, and a tiny change of a FLOAT. Otherwise backups notice the correction only much later.
    type: bool
    default: false
  keep:
    description:
      - Number of backups to keep. Older ones of this cluster, with the same databases and tables, are deleted when a new one is complete.
      - The newest verified backup is never deleted.
    type: int
  keep_for:
    description:
      - Age at which backups are deleted, such as V(30d), V(26h) or V(6mon). The rules of O(keep) apply here too.
      - V(6M) is six months. V(6m) could be minutes or months, so it only warns and deletes nothing, as does V(0d).
    type: str
  max_age:
    description:
      - Time without a newer backup after which the alert C(KaiwuDBBackupOverdue) fires, such as V(26h). By default it never fires.
    type: str
  workers:
    description:
      - Number of workers, the pods that read time series inside Kubernetes. They continue if the run is interrupted.
      - They need a bucket, or the claim of the cluster's scheduled backups.
      - With V(0), the run reads the rows itself. It also does so, with a warning, if the workers cannot do their work.
      - "Default: 4 for 50 million new values or more, else 0."
    type: int
    version_added: 1.4.0
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
  - kaiwudb.kubernetes.sql_login
  - kaiwudb.kubernetes.backups
  - kaiwudb.kubernetes.backups.store
  - kaiwudb.kubernetes.backups.parallel
  - kaiwudb.kubernetes.backups.key
  - kaiwudb.kubernetes.backups.source
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
    details:
      - Reads what would be backed up, and writes nothing.
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - Each run makes another backup, or finishes one.
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_restore
  - module: kaiwudb.kubernetes.kaiwudb_backup_info
"""

EXAMPLES = r"""
- name: Back up to a bucket, and keep two weeks
  kaiwudb.kubernetes.kaiwudb_backup:
    name: orders
    namespace: orders
    location: s3://backups/kaiwudb
    s3_endpoint: https://minio.example.com
    keep_for: 14d

- name: Back up one table as it was two hours ago
  kaiwudb.kubernetes.kaiwudb_backup:
    name: orders
    namespace: orders
    location: /var/backups/kaiwudb
    tables: [shop.orders]
    as_of: "-2h"
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: "orders: 12 tables of 2 databases as of 2026-12-19T08:00:00Z, 35733 rows, 1.2 MiB, in /var/backups/kaiwudb/orders-1c2d3e4f/20261219T080000Z-5a2b"
backup:
  description: The backup. In check mode, the one that a run would make.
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
    reaches:
      description: The time before which it lacks values of time series, because the next backups save them. V(null) if it has all.
      type: str
      version_added: 1.4.0
    verified:
      description: Result of the last restore of the whole backup, with C(good), C(at), C(cluster) and C(tables). V(null) if there was none.
      type: dict
location:
  description: Where the backup is stored.
  returned: success
  type: str
  sample: s3://backups/kaiwudb/orders-1c2d3e4f/20261219T080000Z-5a2b
continued:
  description: Whether this run completed a backup that an earlier run had begun. It then makes a current one too, which RV(backup) describes.
  returned: success
  type: bool
removed:
  description: Names of older backups that were deleted, or in check mode would be.
  returned: success
  type: list
  elements: str
did:
  description: Short summary of what was done. Empty in check mode.
  returned: success
  type: str
  sample: 35733 rows, 1.2 MiB
took:
  description: Duration of the run, as text.
  returned: success
  type: str
  sample: 1 min 17 s
server:
  description: URL of the Kubernetes API server, or the address of O(source).
  returned: success
  type: str
reason:
  description:
    - Code of the failure, one of those of M(kaiwudb.kubernetes.kaiwudb_sql) or one of the following.
    - V(destination) means that files cannot be written or read, V(too_old) that the cluster no longer has the rows of that time, V(schema_change) that a
      table is being changed, V(backup_running) that a scheduled backup is running, V(not_found) that a database or table does not exist.
    - V(invalid_option) means that an option is wrong.
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_backup import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
