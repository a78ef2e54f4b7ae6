# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Compare the cluster with the inventory
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    operations: "{{ __kaiwudb_operations | default(kaiwudb_operations | default(omit)) }}"
    state: "{{ 'present' if __kaiwudb_operations | default(none) != none else kaiwudb_state | default('present', true) }}"
  vars:
    __kaiwudb_reads: ["*"]
  register: kaiwudb_result
  check_mode: true
  changed_when: false
  failed_when: false
