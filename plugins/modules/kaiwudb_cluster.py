#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""One KaiwuDB cluster on Kubernetes, whole."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_cluster
short_description: Run a KaiwuDB cluster on Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Brings one cluster from any state to the one that the options describe, or reports what prevents this.
  - It creates and initialises the cluster, adds and removes nodes, restarts pods one by one with another image or other options, repairs manual changes, and
    removes the cluster.
  - An option that is not given keeps the cluster's value; defaults apply only to a new cluster. A new version of this collection never restarts a database
    whose options did not change.
  - Numbers and booleans may also be text, and V("") means not given, as in surveys of AWX.
  - The run prints its progress. If it is killed, run it again and it continues.
requirements:
  - bcrypt >= 3.2 for passwords in O(users)
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.run
  - kaiwudb.kubernetes.cluster
  - kaiwudb.kubernetes.cluster.this_run
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
attributes:
  check_mode:
    support: full
    details:
      - Returns the same plan that a real run follows, and writes nothing.
  diff_mode:
    support: full
  idempotent:
    support: full
    details:
      - If nothing is to be changed, a run sends no write request.
options:
  state:
    description:
      - V(present) creates or changes the cluster. V(absent) removes it; O(volumes) decides what happens to its data.
      - V(stopped) ends all pods and keeps volumes, certificates and addresses. V(started) brings the pods back with the same data. With these two, options that
        describe the cluster have no effect.
    type: str
    default: present
    choices: [present, absent, stopped, started]
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_cluster_info
  - module: kaiwudb.kubernetes.kaiwudb_node_decommission
"""

EXAMPLES = r"""
- name: Create and initialise a cluster of three nodes
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    create_namespace: true
    image: docker.io/kwdb/kwdb:3.2.2
    security: generated
    replicas: 3
    storage_size: 10Gi

- name: See what the upgrade of an older cluster would do
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    image: docker.io/kwdb/kwdb:3.2.2
    operations: [upgrade]
  check_mode: true
  diff: true

- name: Upgrade a cluster with time series
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    image: docker.io/kwdb/kwdb:3.2.2
    upgrade_snapshot: true
    operations: [upgrade]

- name: Roll it back to the snapshot, and keep the rows of its time series
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    image: docker.io/kwdb/kwdb:3.2.1
    confirm: orders
    backup_options:
      location: s3://backups/kaiwudb
    operations: [upgrade]

- name: Upgrade one pod of a relational cluster as a canary, then stop
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    image: docker.io/kwdb/kwdb:3.2.2
    pause_after: 1
    on_failure: rollback
    operations: [upgrade]

- name: Restart every node, one by one
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    restart_id: "2026-11-24"

- name: Finalise an upgrade, which can then no longer be undone
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    operations: [finalize]

- name: Pause the cluster, so that no later run changes it
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    paused: true

- name: Stop the cluster for the night, and keep its data
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    state: stopped

- name: Remove one of four nodes and erase its volume
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    replicas: 3
    operations: [scale_in]
    confirm: "1" # number of nodes that leave
    volumes: wipe

- name: Remove the cluster and its data
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: orders
    namespace: orders
    state: absent
    confirm: orders
    deletion_protection: false
    volumes: wipe
"""

RETURN = r"""
steps:
  description: Ids of the steps that were done. In check mode, of those that a run would do.
  returned: always
  type: list
  elements: str
  sample: [create/Service/orders, volume/orders-0, create/StatefulSet/orders, initialize]
plan:
  description:
    - The plan before the first step, with C(headline), C(steps), C(remaining), C(gates) and, for new volumes, C(placement).
    - C(deletes) names all that the run may delete, as C(Kind/name), C(Kind/namespace/name) or C(directory PLACE:PATH).
    - For a new cluster C(decided) lists options that were not given and that the collection chose for this Kubernetes cluster, each with C(value) and C(why).
    - Each gate has C(name), C(value), C(limit), C(holds), C(sentence) and C(waived). If C(waits) is true, a run waits for the gate before it refuses.
  returned: always
  type: dict
plan_lines:
  description: The plan as lines to read.
  returned: success
  type: list
  elements: str
differences:
  description:
    - Differences between the cluster and the options. RV(ignore:diff) has them as text, the playbook C(drift) shows them as a table.
  returned: in check mode
  type: list
  elements: dict
  contains:
    what:
      description: The object, as C(KIND/NAME), or something inside the database, such as C(user/app).
      type: str
    field:
      description: The option or field that differs. Empty if the whole object is missing or should not exist.
      type: str
    live:
      description: The present value. V(null) if there is none.
      type: raw
    wanted:
      description: The value that a run would set. V(null) if it would delete the value.
      type: raw
    by:
      description: Field manager of the last change to the object, if that was not this collection.
      type: str
    at:
      description: Time of that change (UTC).
      type: str
    update:
      description: V(true) if the difference is no drift, but comes from an update of the collection. Steps in RV(plan) have this key, too.
      returned: for such differences
      type: bool
      version_added: 1.4.0
  sample:
    - {what: Service/orders-public, field: spec.type, live: NodePort, wanted: ClusterIP, by: kubectl-edit, at: "2026-12-01T09:00:00Z"}
remaining:
  description: Ids of the next steps that this run did not do, because of O(operations), O(pause_after) or O(paused).
  returned: success
  type: list
  elements: str
held:
  description: Whether O(pause_after) stopped the run before all pods were changed. RV(remaining) lists the others.
  returned: success
  type: bool
in_progress:
  description: Whether O(max_runtime) stopped the run early. The same run again continues.
  returned: success
  type: bool
progress:
  description: The lines that the run printed while it worked.
  returned: always
  type: list
  elements: str
cluster:
  description: Summary of the cluster. Values that could not be read are V(null).
  returned: success
  type: dict
  contains:
    name:
      description: Name of the cluster.
      type: str
    namespace:
      description: Namespace of the cluster.
      type: str
    replicas:
      description: Number of pods that the StatefulSet should have.
      type: int
    ready:
      description: Number of ready pods.
      type: int
    nodes_live:
      description: Number of nodes that the database itself reports as live.
      type: int
    version:
      description: Release of the database.
      type: str
    image:
      description: Image of the StatefulSet.
      type: str
    initialized:
      description: Whether the cluster is initialised.
      type: bool
    cluster_id:
      description: The database's own id of the cluster.
      type: str
    other_database:
      description: The id of the database that the pods serve, if it is not the recorded one. Otherwise V(null).
      type: str
      version_added: 1.6.0
    security:
      description: The value of O(security).
      type: str
    certificate_days:
      description: For a secure cluster, days until the first certificate expires.
      type: int
    ui_node_port:
      description: Node port for HTTP, if there is one.
      type: int
    ranges:
      description:
        - State of the ranges. V(whole) means that each range has all its replicas.
        - V(spreading) means that all nodes are live and the database is still creating replicas, as in the first minutes of a cluster.
        - V(under-replicated) means that replicas are on nodes that are not live or that the database cannot copy a range, V(unavailable) that a range has
          lost its majority.
      type: str
    ranges_whole:
      description: Whether RV(cluster.ranges) is V(whole).
      type: bool
    single_replica:
      description: Whether several nodes keep only one copy of the data.
      type: bool
      version_added: 1.6.0
did:
  description: Short summary of what was done.
  returned: success
  type: str
  sample: create ×5, volume ×3, initialize
figures:
  description: Figures of the present step, such as the number of replicas that a leaving node still has.
  returned: success
  type: dict
at:
  description: With RV(in_progress=true), the id of the step at which the run stopped.
  returned: success
  type: str
requests:
  description: Number of requests to the API server, as C(reads), C(writes), C(execs) and C(dry_runs).
  returned: success
  type: dict
server:
  description: URL of the Kubernetes API server.
  returned: success
  type: str
context:
  description: Name of the kubeconfig context.
  returned: success
  type: str
seconds:
  description: Duration of the run in seconds.
  returned: success
  type: float
took:
  description: Duration of the run, as text.
  returned: success
  type: str
  sample: 1 min 17 s
sql_shell:
  description: The command that opens a SQL shell. V(null) if the cluster is not initialised.
  returned: success
  type: str
  version_added: 1.1.0
inventory:
  description:
    - Variables that C(-e) set to another value (C(wanted)) than the inventory has (C(inventory)).
    - Write the new values into the inventory. Otherwise the next run asks for the old ones.
  returned: success
  type: dict
  version_added: 1.1.0
reason:
  description: Code of the failure, such as V(nodes_needed), V(image_pull), V(locked) or V(invalid_option). Codes do not change in later releases.
  returned: failure
  type: str
step:
  description: Id of the step that failed.
  returned: failure
  type: str
node:
  description: The pod at which the run failed.
  returned: failure
  type: str
resumable:
  description: Whether the same run can continue when the cause is corrected.
  returned: failure
  type: bool
remedies:
  description: The ways out of the failure, the best one first.
  returned: failure
  type: list
  elements: dict
  version_added: 1.6.0
  contains:
    playbook:
      description: The playbook to run. Empty if the same run is to be repeated.
      type: str
    variables:
      description: Its extra variables.
      type: dict
    first:
      description: What you must do before. Empty if there is nothing to do.
      type: str
    is_decision:
      description: Whether it gives up data, availability or the requested change. Never run such a remedy automatically.
      type: bool
    changes_inventory:
      description: Whether the variables also belong into the inventory.
      type: bool
    command:
      description: The command to paste.
      type: str
evidence:
  description: Events and last log lines of a pod that cannot start.
  returned: failure
  type: dict
"""

from ..module_utils._modules.kaiwudb_cluster import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
