# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Replace the lost node
  kaiwudb.kubernetes.kaiwudb_node_replace:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    node: "{{ kaiwudb_node }}"
  vars:
    # The action plugin gives every other option of the module the value of the variable kaiwudb_OPTION, if that is set.
    __kaiwudb_reads: ["*"]
  register: kaiwudb_result
