# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Bring the cluster to the number of nodes asked for
  ansible.builtin.import_role:
    name: kaiwudb.kubernetes.cluster
  vars:
    __kaiwudb_operations: [scale_out, scale_in]
    kaiwudb_defer: true
