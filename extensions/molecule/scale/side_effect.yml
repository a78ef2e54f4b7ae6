# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Three nodes keep the rows
  hosts: all
  gather_facts: false
  tasks:
    - name: Remove the node, and run the role again
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.scale
      vars:
        kaiwudb_replicas: 3
        kaiwudb_confirm: 1
        kaiwudb_volumes: wipe
      loop: [first, second]

    - name: The second run has changed nothing
      ansible.builtin.assert:
        that: kaiwudb_result is not changed
        quiet: true

    - name: Check the nodes
      ansible.builtin.include_tasks: ../shared/tasks/healthy.yml

    - name: Read the rows
      ansible.builtin.include_tasks: ../shared/tasks/read_rows.yml
