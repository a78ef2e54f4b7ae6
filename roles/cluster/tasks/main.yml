# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create, change or remove the cluster
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    operations: "{{ __kaiwudb_operations | default(kaiwudb_operations | default(omit)) }}"
    state: "{{ 'present' if __kaiwudb_operations | default(none) != none else kaiwudb_state | default('present', true) }}"
  vars:
    # The action plugin gives every other option of the module the value of the variable kaiwudb_OPTION, if that is set.
    __kaiwudb_reads: ["*"]
  register: kaiwudb_result
