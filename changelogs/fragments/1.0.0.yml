# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  The first release. KaiwuDB clusters on Kubernetes for their whole life, from a laptop's ``ansible-playbook`` or from AWX: deploy, connect, grow, shrink,
  upgrade, replace a lost node, remove.
major_changes:
  - >-
    deploy, scale, upgrade, remove - one inventory host is one cluster, on local disks or a storage class. ``--check --diff`` shows the plan, gates protect
    the data, and the next run continues an interrupted one.
  - >-
    replace_node, maintain_node - a database node whose machine or disk is lost comes back elsewhere. A Kubernetes node is drained for its maintenance.
  - >-
    security - TLS with generated certificates, your own, or those of cert-manager. They are renewed without a restart. Pods are unprivileged, behind a
    NetworkPolicy.
  - >-
    users and databases - the inventory declares users, databases, grants, settings and zones. The Secret ``NAME-app`` has all that applications need.
  - >-
    backup, restore, verify_backup, recover_table - backups go to a directory or to S3 while applications write.
  - >-
    many clusters - an inventory plugin, the playbooks ``rollout`` and ``drift``, and examples for AWX, GitOps and ansible-rulebook.
  - >-
    adopt - takes over clusters that were made by hand or with Helm, without a restart.
  - >-
    status, report, support_bundle, monitoring - the state of a cluster as text, as HTML, in one file without secrets, and in Prometheus and Grafana.
known_issues:
  - >-
    Time series in a backup have no moment that all their rows share.
