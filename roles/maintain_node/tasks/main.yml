# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Drain the Kubernetes node, or take it back
  kaiwudb.kubernetes.kaiwudb_node_maintenance:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    kubernetes_node: "{{ kaiwudb_kubernetes_node }}"
    state: "{{ kaiwudb_maintenance_state }}"
    window: "{{ kaiwudb_window | default(omit) }}"
  vars:
    # The action plugin gives every other option of the module the value of the variable kaiwudb_OPTION, if that is set.
    __kaiwudb_reads: ["*"]
  register: kaiwudb_result
