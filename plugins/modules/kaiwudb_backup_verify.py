#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_backup_verify
short_description: Verify a backup of a KaiwuDB cluster in a temporary cluster
version_added: 1.4.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Creates a test cluster of one node with the image and storage of the live cluster, restores a backup into it, compares the rows, and removes it.
  - It leaves a tenth of an empty disk free, and up to half of the free space of a disk that others use.
  - If a run was interrupted while O(workers) loaded rows, the next one continues with the same backup.
options:
  backup:
    description:
      - Name of the backup, as for M(kaiwudb.kubernetes.kaiwudb_restore).
    type: str
    default: latest
  cluster:
    description:
      - Name of the cluster that was backed up. By default O(name).
    type: str
  time_limit:
    description:
      - Time limit, such as V(2h). When it is reached, the verification stops and reports the rows of time series that it has checked as a sample.
      - By default all rows are verified.
      - The schema, the relational tables and the devices are always verified.
    type: str
  test_namespace:
    description:
      - Namespace of the test cluster. By default O(namespace), followed by C(-verify), and shortened to 63 characters with a hash.
    type: str
  storage_size:
    description:
      - Size of the test cluster's volume. By default that of one node of the live cluster.
    type: str
  run_as:
    description:
      - User of the test cluster's pods, as for M(kaiwudb.kubernetes.kaiwudb_cluster). By default that of the live cluster.
    type: str
  fallback:
    description:
      - Image, storage and placement of the test cluster if the live one does not exist, as options of M(kaiwudb.kubernetes.kaiwudb_cluster).
      - It needs at least C(image).
    type: dict
    version_added: 1.5.0
  workers:
    description:
      - Number of pods that load the time series from a bucket, as for M(kaiwudb.kubernetes.kaiwudb_restore). With O(time_limit) there are none.
    type: int
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run.named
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
      - Chooses the backup, and plans the test cluster.
  diff_mode:
    support: none
  idempotent:
    support: none
    details:
      - Each run verifies again.
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_backup
  - module: kaiwudb.kubernetes.kaiwudb_restore
"""

EXAMPLES = r"""
- name: Verify as much of the newest backup as fits into two hours
  kaiwudb.kubernetes.kaiwudb_backup_verify:
    name: orders
    namespace: orders
    location: s3://backups/kaiwudb
    time_limit: 2h
"""

RETURN = r"""
msg:
  description: What was proved, in one line.
  returned: always
  type: str
  sample: "orders: verified backup orders-1c2d3e4f/20261219T080000Z-5a2b, as of 2026-12-19T08:00:00Z: 12 tables, 35733 rows"
status:
  description: The result as lines to read, with one for each table, and an estimate for a rebuild.
  returned: success
  type: list
  elements: str
sample:
  description: Whether only a sample of the time series was compared.
  returned: success, except in check mode
  type: bool
backup:
  description: The backup, as M(kaiwudb.kubernetes.kaiwudb_restore) returns it.
  returned: success
  type: dict
tables:
  description: Comparison of each table or its sample with the backup, as M(kaiwudb.kubernetes.kaiwudb_restore) returns it.
  returned: success, except in check mode
  type: list
  elements: dict
left_out:
  description: What was not restored, each with the reason.
  returned: success, except in check mode
  type: dict
identity:
  description: Whether O(key) has V(opened) the backup's identity, or it stayed V(closed) without a key, or there is V(none).
  returned: success, except in check mode
  type: str
took:
  description: Duration of the run, as text.
  returned: success, except in check mode
  type: str
reason:
  description: Code of the failure, V(disk_full) or one of those of M(kaiwudb.kubernetes.kaiwudb_restore) and M(kaiwudb.kubernetes.kaiwudb_cluster).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_backup_verify import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
