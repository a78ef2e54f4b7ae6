# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The dashboard shows processors, memory and the age of the last backup.
  - kaiwudb_cluster, kaiwudb_cluster_info - the new return value ``cluster.single_replica`` says whether several nodes keep only one copy of the data.
bugfixes:
  - >-
    When all nodes were down, no critical alert fired. The new alert ``KaiwuDBDown`` now fires instead of ``KaiwuDBNodeDown``, also if the pods are gone.
    It needs kube-state-metrics to tell a stopped cluster from an outage.
  - A ``stop`` or ``start`` that takes minutes no longer raises ``KaiwuDBRangesUnavailable``.
  - The tiles of the dashboard no longer stay green on the last values before an outage.
  - The live page lists tables that share a range with another table, and no longer calls one copy of the data replicated.
