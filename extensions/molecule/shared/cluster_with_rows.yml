# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: A cluster with rows
  hosts: all
  gather_facts: false
  tasks:
    - name: Deploy three nodes
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.cluster

    - name: Write rows
      ansible.builtin.include_tasks: tasks/write_rows.yml
