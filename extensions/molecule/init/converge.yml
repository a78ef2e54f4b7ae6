# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Role init
  hosts: all
  gather_facts: false
  tasks:
    - name: Initialise the cluster
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.init
