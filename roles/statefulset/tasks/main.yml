# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create or change the objects
  ansible.builtin.import_role:
    name: kaiwudb.kubernetes.cluster
  vars:
    __kaiwudb_operations: [create, reconfigure]
    kaiwudb_defer: true
