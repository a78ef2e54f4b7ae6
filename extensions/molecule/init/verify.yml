# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: The cluster keeps rows, and is never initialised twice
  hosts: all
  gather_facts: false
  tasks:
    - name: Write rows
      ansible.builtin.include_tasks: ../shared/tasks/write_rows.yml

    - name: Run the role again
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.init

    - name: Read the rows
      ansible.builtin.include_tasks: ../shared/tasks/read_rows.yml

    - name: Check the nodes
      ansible.builtin.include_tasks: ../shared/tasks/healthy.yml
