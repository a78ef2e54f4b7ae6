# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove the cluster
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    operations: remove
    state: absent
  vars:
    # The action plugin takes these options from the variables kaiwudb_OPTION. "connection" is kubeconfig, context and so on.
    __kaiwudb_reads: [connection, image, volumes, confirm, deletion_protection, backup_options, max_runtime, wait_timeout]
  register: kaiwudb_result
