# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: ">=2.16.0"
# One group, so that a play can say once which cluster it is about, and how it is reached:
#   module_defaults: {group/kaiwudb.kubernetes.kaiwudb: {name: …, namespace: …, kubeconfig: …}}
# Modules about many clusters are not in it: they would fail, for they have no such options.
action_groups:
  kaiwudb:
    - kaiwudb_account
    - kaiwudb_backup
    - kaiwudb_backup_verify
    - kaiwudb_cluster
    - kaiwudb_cluster_adopt
    - kaiwudb_cluster_info
    - kaiwudb_db
    - kaiwudb_local_volume
    - kaiwudb_node_decommission
    - kaiwudb_node_maintenance
    - kaiwudb_node_replace
    - kaiwudb_port_forward
    - kaiwudb_privs
    - kaiwudb_rebuild
    - kaiwudb_restore
    - kaiwudb_setting
    - kaiwudb_sql
    - kaiwudb_stream
    - kaiwudb_support_bundle
    - kaiwudb_user
    - kaiwudb_zone
