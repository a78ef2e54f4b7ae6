# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run SQL
  kaiwudb.kubernetes.kaiwudb_sql:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    query: "{{ kaiwudb_query | default(omit, true) }}"
    src: "{{ kaiwudb_sql_file | default(omit, true) }}"
    unless: "{{ kaiwudb_sql_unless | default(omit, true) }}"
    transport: "{{ kaiwudb_sql_transport | default(omit, true) }}"
    database: "{{ kaiwudb_database | default(omit, true) }}"
    single_transaction: "{{ kaiwudb_sql_single_transaction | default(omit, true) }}"
    statement_timeout: "{{ omit if kaiwudb_sql_statement_timeout | default('') in ('', none) else kaiwudb_sql_statement_timeout }}"
    result_file: >-
      {{ omit if not kaiwudb_sql_csv_file | default('')
      else kaiwudb_sql_csv_file | splitext | join('-' ~ inventory_hostname if ansible_play_hosts_all[1:] else '') }}
    result_format: csv
  vars:
    __kaiwudb_reads: [connection]
    __kaiwudb_keeps: result_file
  register: kaiwudb_result
