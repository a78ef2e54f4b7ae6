# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Role statefulset
  hosts: all
  gather_facts: false
  tasks:
    - name: Create the objects
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.statefulset
