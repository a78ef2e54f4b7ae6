# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restore the newest backup, and compare
  kaiwudb.kubernetes.kaiwudb_restore:
    name: "{{ __kaiwudb_scratch }}"
    namespace: "{{ __kaiwudb_scratch_namespace }}"
    location: "{{ kaiwudb_backup_location | default('') }}"
    cluster: "{{ __kaiwudb_backed_up }}"
    accept_differences: true
    backup: "{{ kaiwudb_restore_backup | default(omit, true) }}"
    key: "{{ kaiwudb_backup_key | default(omit, true) }}"
    workers: "{{ omit if kaiwudb_restore_workers | default('') in ('', none) else kaiwudb_restore_workers }}"
    parallel: "{{ kaiwudb_backup_parallel | default(omit, true) }}"
  vars:
    __kaiwudb_reads: [connection, s3_*]
  register: kaiwudb_result
