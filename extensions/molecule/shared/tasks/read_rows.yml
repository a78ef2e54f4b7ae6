# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the 100 rows
  kaiwudb.kubernetes.kaiwudb_sql:
    kubeconfig: "{{ kubeconfig }}"
    name: kw
    namespace: "{{ kaiwudb_namespace }}"
    query: SELECT id FROM bank.accounts ORDER BY id
  register: accounts
  failed_when: accounts is failed or accounts.rows | map(attribute='id') | list != range(1, 101) | list
