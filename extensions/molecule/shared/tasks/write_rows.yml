# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write 100 rows
  kaiwudb.kubernetes.kaiwudb_sql:
    kubeconfig: "{{ kubeconfig }}"
    name: kw
    namespace: "{{ kaiwudb_namespace }}"
    query:
      - CREATE DATABASE IF NOT EXISTS bank
      - CREATE TABLE IF NOT EXISTS bank.accounts (id INT PRIMARY KEY)
      - UPSERT INTO bank.accounts SELECT i FROM generate_series(1, 100) AS g(i)
