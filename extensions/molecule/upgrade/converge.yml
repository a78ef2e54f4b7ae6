# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Role upgrade
  hosts: all
  gather_facts: false
  tasks:
    - name: Upgrade the cluster
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.upgrade
      vars:
        kaiwudb_image: "{{ upgrade_image }}"
