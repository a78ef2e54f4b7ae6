# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check all clusters before the first one is changed
  kaiwudb.kubernetes.kaiwudb_cluster_info:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
  vars:
    __kaiwudb_reads: [connection, waves, wave_soak, wave_tasks, freeze]
  register: kaiwudb_health
  failed_when: false # a task below says it of all clusters together
