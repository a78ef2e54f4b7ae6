# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Role scale
  hosts: all
  gather_facts: false
  tasks:
    - name: Add a node
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.scale
      vars:
        kaiwudb_replicas: 4
