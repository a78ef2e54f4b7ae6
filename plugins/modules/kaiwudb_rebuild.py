#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_rebuild
short_description: Make a lost KaiwuDB cluster again from its backups
version_added: 1.3.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Creates a cluster with the options of M(kaiwudb.kubernetes.kaiwudb_cluster), in the same or another Kubernetes, and restores a backup into it.
  - With O(key) the cluster gets its old CA and passwords, so that clients need no change.
  - Users, schema and relational tables come first, and the cluster opens. Time series then load from the newest values to the oldest while clients write.
    Streams and scheduled backups begin when all rows are back.
  - If a run was interrupted, the next one continues.
  - It refuses while the old cluster or its volumes exist, or a database answers at one of O(outside_hosts).
  - O(operations) and O(max_runtime) have no effect.
options:
  backup:
    description:
      - Name of the backup, or its beginning. V(latest) is the newest complete one. CA and passwords are always the newest that were saved.
    type: str
    default: latest
  cluster:
    description:
      - Name of the cluster that was backed up. By default O(name).
      - If several clusters had this name, add the beginning of the cluster's id, as in V(orders-1c2d3e4f).
    type: str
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
      - Whether to complete the rebuild although some rows or tables could not be restored.
      - Otherwise the cluster opens and gets everything else, and then the task fails with their names.
    type: bool
    default: false
requirements:
  - bcrypt >= 3.2 for passwords in O(users)
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.cluster
  - kaiwudb.kubernetes.cluster.this_run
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
      - Opens the identity, checks the files that are needed before the cluster opens, and lets Kubernetes check the new objects.
  diff_mode:
    support: partial
    details:
      - In check mode, shows the objects of the new cluster.
  idempotent:
    support: full
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_backup
  - module: kaiwudb.kubernetes.kaiwudb_restore
"""

EXAMPLES = r"""
- name: Rebuild a cluster whose namespace and volumes are gone
  kaiwudb.kubernetes.kaiwudb_rebuild:
    name: plant
    namespace: plant
    create_namespace: true
    image: docker.io/kwdb/kwdb:3.2.2
    security: generated
    location: s3://backups/kaiwudb
    key: "{{ vault_backup_key }}"
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
backup:
  description: The backup, as M(kaiwudb.kubernetes.kaiwudb_restore) returns it.
  returned: changed
  type: dict
logins:
  description: What clients have to change, as sentences. Empty if the CA and all passwords are the old ones.
  returned: changed
  type: list
  elements: str
left_out:
  description: What was not restored, each with the reason.
  returned: changed
  type: dict
cluster:
  description: The new cluster, as M(kaiwudb.kubernetes.kaiwudb_cluster) returns it.
  returned: changed, except in check mode
  type: dict
plan_lines:
  description: What the run would do, as lines to read.
  returned: changed, in check mode
  type: list
  elements: str
did:
  description: Short summary of what was done.
  returned: changed
  type: str
  sample: 12 tables, 35733 rows
took:
  description: Duration of the run, as text.
  returned: changed, except in check mode
  type: str
reason:
  description: Code of the failure, one of those of M(kaiwudb.kubernetes.kaiwudb_cluster) and M(kaiwudb.kubernetes.kaiwudb_restore).
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_rebuild import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
