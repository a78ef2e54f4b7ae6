# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Rebuild
  kaiwudb.kubernetes.kaiwudb_rebuild:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    location: "{{ kaiwudb_backup_location | default('') }}"
    backup: "{{ kaiwudb_restore_backup | default(omit, true) }}"
    cluster: "{{ kaiwudb_restore_cluster | default(omit, true) }}"
    accept_differences: "{{ kaiwudb_restore_accept_differences | default(omit, true) }}"
    source: "{{ kaiwudb_source | default(omit, true) }}"
    key: "{{ kaiwudb_backup_key | default(omit, true) }}"
    workers: "{{ omit if kaiwudb_restore_workers | default('') in ('', none) else kaiwudb_restore_workers }}"
    parallel: "{{ kaiwudb_backup_parallel | default(omit, true) }}"
  vars:
    __kaiwudb_reads: ["*"]
  register: kaiwudb_result
