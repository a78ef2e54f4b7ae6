# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find out whether the cluster is paused
  kaiwudb.kubernetes.kaiwudb_cluster_info:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
  vars:
    __kaiwudb_reads: [connection]
  register: __kaiwudb_info
  failed_when: false # reading the table reports the same failure

- name: Refuse a paused cluster
  kaiwudb.kubernetes.kaiwudb_show:
    failure: >-
      {{ __kaiwudb_info.cluster.name }} is paused ({{ __kaiwudb_info.cluster.paused }}).
      To end the pause, run playbook pause with -e kaiwudb_pause=false.
  vars:
    __kaiwudb_reason: paused
  when: __kaiwudb_info.cluster.paused | default('', true) != ''
