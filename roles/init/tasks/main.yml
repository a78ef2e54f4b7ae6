# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Initialise the database
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    operations: "{{ __kaiwudb_operations }}"
    state: present
  vars:
    __kaiwudb_operations: [initialize]
    kaiwudb_defer: true # leave all other changes to the other roles
    # The action plugin gives every other option of the module the value of the variable kaiwudb_OPTION, if that is set.
    __kaiwudb_reads: ["*", state] # kaiwudb_state is only read to warn that it has no effect
  register: kaiwudb_result
