# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Initialise the cluster
  ansible.builtin.import_role:
    name: kaiwudb.kubernetes.cluster
  vars:
    __kaiwudb_operations: [initialize]
    kaiwudb_defer: true
