# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Initialised, and its Admin UI on a node port
  hosts: all
  gather_facts: false
  vars_files: [vars/main.yml]
  tasks:
    - name: StatefulSet
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.statefulset

    - name: Init
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.init

    - name: UI
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.ui
