# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Pause the cluster, or end the pause
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    paused: "{{ [kaiwudb_pause | default(''), kaiwudb_paused, 'true'] | reject('in', ['', none]) | first }}"
    operations: reconfigure
    state: present
  vars:
    __kaiwudb_reads: [connection]
  register: kaiwudb_result
