# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Bring back all pods with their data
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    state: started
  vars:
    __kaiwudb_reads: [connection, waive, max_runtime, wait_timeout, durability] # the last only to warn that it stays
  register: kaiwudb_result
