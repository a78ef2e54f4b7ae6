# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Upgrade the cluster
  ansible.builtin.import_role:
    name: kaiwudb.kubernetes.cluster
  vars:
    __kaiwudb_operations: [upgrade]
    kaiwudb_defer: true
