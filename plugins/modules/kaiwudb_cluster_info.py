#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""The state of one KaiwuDB cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_cluster_info
short_description: Show the state of a KaiwuDB cluster on Kubernetes
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Returns the nodes with their pods, volumes and replicas, the ranges that lack replicas, the backups, and the present and the last operations.
  - It compares the replicas of time series for up to ten seconds. It changes nothing, except that it records damaged or suspect nodes beside the journal.
  - The state of the ranges comes from their replicas and the live nodes. The database's own metric lags behind.
  - If the cluster does not exist, the module succeeds with RV(exists=false).
  - You can give the same options as to M(kaiwudb.kubernetes.kaiwudb_cluster). RV(plan) and RV(drift) then show what a run with them would do.
options:
  backup_options:
    description:
      - C(location) and the options for a bucket, as for M(kaiwudb.kubernetes.kaiwudb_backup).
      - With them, it is one of the RV(problems) if the cluster is empty or nearly so, and has taken the place of one with backups.
    type: raw
    version_added: 1.5.0
  healthy_for:
    description:
      - Seconds for which the cluster must be healthy after its last operation. The module watches it until then.
      - It fails as soon as a node does not serve or restarts, a range lacks replicas because a node is away, or an operation is incomplete.
      - V(0) checks the cluster once. By default there is no check.
    type: int
  max_silence:
    description:
      - For how long a table of time series may receive nothing, such as V(10m). After that it is one of the RV(problems).
      - A dictionary gives limits to some tables, by their names or patterns. V(never) ends the check of a table.
      - By default a table counts as silent if it had values in each hour of a day, and then none for an hour. Tables that are loaded now and then do not. After
        a day without values it is no longer reported; a limit of your own has no end.
    type: raw
    version_added: 1.2.0
extends_documentation_fragment:
  - kaiwudb.kubernetes.connection
  - kaiwudb.kubernetes.cluster
  - kaiwudb.kubernetes.attributes
  - kaiwudb.kubernetes.attributes.info_module
  - kaiwudb.kubernetes.attributes.actiongroup_kaiwudb
"""

EXAMPLES = r"""
- name: Read the state of a cluster
  kaiwudb.kubernetes.kaiwudb_cluster_info:
    name: orders
    namespace: orders
  register: found

- name: Show it as text
  ansible.builtin.debug:
    msg: "{{ found.status }}"

- name: Fail if the cluster has a problem, or the meters have been silent for ten minutes
  kaiwudb.kubernetes.kaiwudb_cluster_info:
    name: plant
    namespace: plant
    max_silence:
      plant.meters: 10m
      plant.bills: never
  register: found
  failed_when: found is failed or found.problems

- name: Fail unless every range has all its replicas
  ansible.builtin.assert:
    that: found.cluster.ranges_whole
"""

RETURN = r"""
exists:
  description: Whether the cluster exists.
  returned: success
  type: bool
cluster:
  description: Summary of the cluster, as M(kaiwudb.kubernetes.kaiwudb_cluster) returns it, and the following.
  returned: success
  type: dict
  contains:
    options:
      description: The cluster's present options.
      type: dict
    paused:
      description: Who paused the cluster and when, or why. V(null) if it is not paused.
      type: str
    stopped:
      description: Since when the cluster is stopped, and by whom. V(null) if it is not stopped.
      type: str
      version_added: 1.2.0
    other_database:
      description: The id of the database that the pods serve, if it is not the recorded one. Otherwise V(null).
      type: str
      version_added: 1.6.0
    deleted_claims:
      description: A warning for each pod whose claim was deleted while it runs, by pod.
      type: dict
      version_added: 1.6.0
    upgrade_stuck:
      description: Whether the database is down because the old pods crash in the middle of an upgrade. The same upgrade completes it.
      type: bool
      version_added: 1.3.0
    ranges:
      description:
        - State of the ranges. V(whole) means that each range has all its replicas.
        - V(spreading) means that all nodes are live and the database is still creating replicas, as in the first minutes of a cluster.
        - V(under-replicated) means that replicas are on nodes that are not live or that the database cannot copy a range, V(unavailable) that a range has
          lost its majority.
        - V(null) means that no node answers.
      type: str
    ranges_whole:
      description: Whether RV(cluster.ranges) is V(whole).
      type: bool
    single_replica:
      description: Whether several nodes keep only one copy of the data.
      type: bool
      version_added: 1.6.0
nodes:
  description: >-
    One entry for each pod, then one for each database node without a pod. C(trouble) says why a pod does not start, and how often it was restarted.
  returned: success
  type: list
  elements: dict
volumes:
  description: The local volumes, also those that remain of removed nodes or of a removed cluster.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the PersistentVolume.
      type: str
    ordinal:
      description: The pod's number.
      type: int
    kubernetes_node:
      description: Kubernetes node that has the directory.
      type: str
    size:
      description: Capacity of the PersistentVolume.
      type: str
    path:
      description: The directory on the Kubernetes node.
      type: str
    claim:
      description: Name of the PersistentVolumeClaim.
      type: str
    phase:
      description: Phase of the PersistentVolume in Kubernetes, such as V(Available), V(Bound) or V(Released).
      type: str
    cluster_id:
      description: The database's id of the cluster whose data the volume has. V(null) if it is not yet recorded.
      type: str
    store:
      description: The database node whose data the volume has, such as V(node 4). V(null) if it is not yet recorded.
      type: str
    fingerprint:
      description:
        - Content of the annotation C(kaiwudb.kubernetes/fingerprint), which records whose data the volume has. V(null) if there is none.
        - RV(volumes[].fingerprint.node_id) and RV(volumes[].fingerprint.store_id) are V(null) if only the cluster is known.
      type: dict
      contains:
        cluster_id:
          description: The database's id of the cluster.
          type: str
        node_id:
          description: Id of the database node.
          type: int
        store_id:
          description: The database's id of the store.
          type: int
        ordinal:
          description: The pod's number.
          type: int
        cluster:
          description: Namespace and name of the cluster.
          type: str
        since:
          description: When this was first recorded (UTC).
          type: str
    retired:
      description: When the volume was taken out of use, because its node left or its data is being erased (UTC). V(null) for a volume in use.
      type: str
  sample:
    - name: orders.orders-3
      ordinal: 3
      kubernetes_node: w4
      size: 500Gi
      path: /var/lib/kaiwudb/orders.orders-3
      claim: datadir-orders-3
      phase: Released
      cluster_id: 0d8b4f4c-4c5a-4b8e-9d4e-2f6a3f1f7c11
      store: node 4
      fingerprint:
        cluster_id: 0d8b4f4c-4c5a-4b8e-9d4e-2f6a3f1f7c11
        node_id: 4
        store_id: 4
        ordinal: 3
        cluster: orders/orders
        since: "2026-11-23T09:00:00Z"
      retired: "2026-11-24T10:00:00Z"
placement:
  description: Kubernetes node, zone, directory and size of each pod's volume. Zones are V(null) if the account may not list Kubernetes nodes.
  returned: success
  type: list
  elements: dict
  sample:
    - {ordinal: 0, kubernetes_node: w1, zone: a, directory: /var/lib/kaiwudb/orders.orders-0, size: 500Gi, why: kept}
ranges:
  description: >-
    Number of ranges, and the ids of those that are unavailable or under-replicated. C(stuck) lists what keeps the database from copying a range: its C(cause),
    the C(tables) at risk, a sentence in C(why), and in C(remedy) the playbook that corrects it. V(null) if no node answers.
  returned: success
  type: dict
jobs:
  description: Jobs of the database that are running or waiting.
  returned: when the cluster exists
  type: list
  elements: dict
stores:
  description: Disk space of each database node in bytes, also of nodes that have left. Empty if no node answers.
  returned: when the cluster exists
  type: list
  elements: dict
  sample:
    - {node: 1, capacity: 536870912000, available: 429496729600, used: 96636764160}
disks:
  description: >-
    Disk space of all live nodes in bytes. V(null) if no node answers. RV(disks.percent) is of the fullest disk. The other figures follow from the rows that
    tables of time series get at present, and from their retention and partition interval.
  returned: success
  type: dict
  version_added: 1.2.0
  contains:
    capacity:
      description: Size of all disks.
      type: int
    available:
      description: Free space on all disks.
      type: int
    percent:
      description: Percentage of the fullest disk that is in use, also by other programs.
      type: int
    growth_a_day:
      description: Bytes that time series add each day on all disks. V(null) if it is not known.
      type: int
    full_at:
      description: When the fullest disk is full at this pace (UTC). V(null) if it will not be, or not within 10 years.
      type: str
    days_left:
      description: Days until RV(disks.full_at).
      type: int
    levels_at:
      description: When the use peaks, before expired partitions are freed (UTC). V(null) if the growth does not end.
      type: str
    levels_at_percent:
      description: Percentage of the fullest disk that is in use at RV(disks.levels_at).
      type: int
  sample: {capacity: 1610612736000, available: 1288490188800, percent: 21, growth_a_day: 12884901888, full_at: "2027-03-03T04:12:09Z", days_left: 70,
    levels_at: null, levels_at_percent: null}
time_series:
  description: >-
    Tables of time series. All queries about them together take ten seconds at most; what was not answered by then is V(null). Empty in a check with
    O(healthy_for).
  returned: success
  type: list
  version_added: 1.2.0
  elements: dict
  contains:
    database:
      description: The table's database.
      type: str
    table:
      description: Name of the table.
      type: str
    newest:
      description: Time of the newest value (UTC). V(null) if there is none.
      type: str
    asked:
      description: Whether the database told the newest value in time. Tables that O(max_silence) names are asked first, the others in random order.
      type: bool
      version_added: 1.4.0
    rows:
      description: Number of rows.
      type: int
    rows_a_second:
      description: New rows per second, as the average of the last minute.
      type: float
    size:
      description: Bytes on the disks of all nodes. V(null) before KWDB 3.1. Estimated for more than 200 million rows.
      type: int
    kept_for:
      description: Seconds after which rows are deleted. V(null) if they are kept.
      type: int
    silent:
      description: Whether the table has received nothing for too long. See O(max_silence).
      type: bool
open_transactions:
  description:
    - The three oldest transactions that hold locks and are open for more than a minute. Backups wait for them. Read together with RV(time_series).
    - Each has C(session), which C(CANCEL SESSION) accepts, C(user), C(client) and C(seconds).
  returned: success
  type: list
  elements: dict
  version_added: 1.4.0
power_failure:
  description: What a power failure of all machines would do to time series. Read together with RV(time_series); V(null) if it is not known.
  returned: success
  type: dict
  version_added: 1.4.0
  contains:
    synced:
      description: Whether every node syncs rows before it acknowledges them. V(null) if a node could not be asked.
      type: bool
    why:
      description: The consequence and the remedy, as a sentence.
      type: str
replica_check:
  description:
    - Whether the replicas of time series have equal numbers of rows, and whether the nodes' logs show a risk. Values are not compared.
    - V(null) if there are no time series. With O(healthy_for), it has only what earlier checks have found.
  returned: success
  type: dict
  version_added: 1.6.0
  contains:
    answer:
      description: V(equal), V(damaged), V(suspect) or V(unknown).
      type: str
    ranges:
      description: The number of ranges of time series.
      type: int
    compared:
      description: How many of them were compared.
      type: int
    tables:
      description: The number of tables with a compared range.
      type: int
    rows:
      description: The rows in the ranges whose replicas are equal.
      type: int
    logs:
      description: The number of nodes whose log was read.
      type: int
    gaps:
      description: What could not be checked, and why.
      type: list
      elements: str
    crashes:
      description: When nodes started after crashes that may have lost the last write in all replicas of a range. They stay until the values are accepted.
      type: list
      elements: str
    nodes:
      description:
        - The nodes with damaged or suspect replicas, each with C(id), C(pod), C(answer), C(tables) and C(evidence).
        - If any table can have wrong values, C(tables) has the entry V(all time series).
      type: list
      elements: dict
    replace:
      description: The pod that M(kaiwudb.kubernetes.kaiwudb_node_replace) should repair next, or V(null).
      type: str
    restore:
      description: The tables that only a backup can repair.
      type: list
      elements: str
streams:
  description: The database's streams. Read together with RV(time_series); empty if no node answers.
  returned: success
  type: list
  elements: dict
  version_added: 1.3.0
  contains:
    name:
      description: Name of the stream.
      type: str
    enabled:
      description: Whether it should run.
      type: bool
    trouble:
      description: Why it misses rows although it should run. V(null) if it does not.
      type: str
errors:
  description: >-
    Statements that ended with an error, in C(by_sqlstate) by their cause, and in C(a_second) at present. Failed writes of time series are among them; the
    database's metric C(sql_failure_count) leaves them out. Each node sets these counters to 0 every hour, unless the database's diagnostics are off.
  returned: success
  type: dict
  version_added: 1.2.0
  sample: {by_sqlstate: {"42703": 300}, a_second: 0.0}
problems:
  description: What is wrong with the cluster, as sentences, the worst first. Empty if nobody has to do anything.
  returned: when O(healthy_for) is not given
  type: list
  version_added: 1.2.0
  elements: str
  sample: ["plant.meters receives nothing; its newest value is from 2 h ago"]
journal:
  description: >-
    The cluster's id, the time of its initialisation, the present operation and, in C(history), the last ones. Each has C(since), C(until), C(took) in
    seconds, C(outcome), the requested image and replicas, the previous ones in C(was), and its C(steps) with their times. The newest one also has the results
    of its C(gates). C(interrupted) means that no run is working on the present operation.
  returned: success
  type: dict
rebuild:
  description:
    - An unfinished rebuild; V(null) if there is none.
    - Has the folder of its C(backup), whether the cluster is C(open) for clients, whether a run is C(loading) the history, the C(percent) that are loaded,
      the time back to which the data C(reaches), and an estimate of the C(seconds_left).
  returned: success
  type: dict
  version_added: 1.3.0
snapshot:
  description:
    - The snapshot from before the last upgrade; V(null) if there is none.
    - Has its C(image), C(since) when it exists, its C(method), the C(size) of its largest store in bytes, and whether it is C(usable) for a rollback.
  returned: success
  type: dict
  version_added: 1.4.0
backup:
  description: >-
    The backups that the cluster knows of. C(schedule) is the schedule. C(last) is the last backup, with its time C(at), C(where) it is stored, C(rows) and
    C(size), and the number of its C(databases) or C(tables) if it has only some. C(proved) is the time of the last verification, C(failed) that of the last
    failure, with C(why). C(running) is the start of a backup that is running, C(waits) what it waits for, C(progress) its last message. C(overdue) is the
    number of seconds by which the next backup is late. C(hides) describes the backups of an earlier cluster, whose place this empty one has taken.
    C(suspect) names the time series that may have wrong values in the last backup, and have been repaired since. C(last_full) is the time of the
    last manual backup of all databases, if later scheduled ones have only some.
  returned: success
  type: dict
  version_added: 1.1.0
plan:
  description: What a run with the given options would do now.
  returned: success
  type: dict
drift:
  description: Ids of the steps of RV(plan).
  returned: success
  type: list
  elements: str
findings:
  description: The problems of the cluster and hints about it, the worst first. RV(status), the report and the live page show them.
  returned: success
  type: list
  elements: dict
  version_added: 1.6.0
  contains:
    kind:
      description: A stable code for programs.
      type: str
      sample: backup_overdue
    severity:
      description: V(bad), V(warning) or V(hint).
      type: str
    about:
      description: The pod, node or table. Empty for the whole cluster.
      type: str
    facts:
      description: The details. The keys depend on the kind.
      type: dict
    remedies:
      description: What you can do, the best way first. The fields are those of RV(kaiwudb.kubernetes.kaiwudb_cluster#module:remedies).
      type: list
      elements: dict
status:
  description: The state of the cluster as lines of text.
  returned: success
  type: list
  elements: str
"""

from ..module_utils._modules.kaiwudb_cluster_info import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
