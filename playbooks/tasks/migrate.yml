# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Apply the pending migrations
  kaiwudb.kubernetes.kaiwudb_sql:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    migrations: "{{ kaiwudb_migrations | default('', true) }}"
    database: "{{ kaiwudb_migrations_database | default(omit, true) }}"
    baseline: "{{ kaiwudb_migrations_baseline | default(omit) }}"
    placeholders: "{{ kaiwudb_migrations_placeholders | default(omit, true) }}"
    single_transaction: "{{ kaiwudb_sql_single_transaction | default(omit, true) }}"
    statement_timeout: "{{ 0 if kaiwudb_sql_statement_timeout | default('') in ('', none) else kaiwudb_sql_statement_timeout }}"
  vars:
    __kaiwudb_reads: [connection]
  register: kaiwudb_result
