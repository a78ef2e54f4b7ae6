# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Role local_pv
  hosts: all
  gather_facts: false
  tasks:
    - name: Create three volumes
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.local_pv
