# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Back up
  kaiwudb.kubernetes.kaiwudb_backup:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    location: "{{ kaiwudb_backup_location | default('') }}"
    databases: "{{ kaiwudb_backup_databases | default(omit, true) }}"
    tables: "{{ kaiwudb_backup_tables | default(omit, true) }}"
    as_of: "{{ kaiwudb_backup_as_of | default(omit, true) }}"
    passwords: "{{ kaiwudb_backup_passwords | default(omit, true) }}"
    reread: "{{ kaiwudb_backup_reread | default(omit, true) }}"
    keep: "{{ kaiwudb_backup_keep | default(omit, true) }}"
    max_age: "{{ kaiwudb_backup_max_age | default(omit, true) }}"
    keep_for: "{{ kaiwudb_backup_keep_for | default(omit, true) }}"
    source: "{{ kaiwudb_source | default(omit, true) }}"
    key: "{{ kaiwudb_backup_key | default(omit, true) }}"
    workers: "{{ omit if kaiwudb_backup_workers | default('') in ('', none) else kaiwudb_backup_workers }}"
    parallel: "{{ kaiwudb_backup_parallel | default(omit, true) }}"
  vars:
    __kaiwudb_reads: [connection, s3_*]
    __kaiwudb_keeps: location
  register: kaiwudb_result
