# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Four nodes have the rows
  hosts: all
  gather_facts: false
  tasks:
    - name: Check the nodes
      ansible.builtin.include_tasks: ../shared/tasks/healthy.yml
      vars:
        kaiwudb_replicas: 4

    - name: Read the rows
      ansible.builtin.include_tasks: ../shared/tasks/read_rows.yml
