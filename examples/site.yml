# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: KaiwuDB clusters as the inventory describes them
  hosts: kaiwudb
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  roles:
    - kaiwudb.kubernetes.local_pv # only for volumes on the Kubernetes nodes' own disks
    - kaiwudb.kubernetes.statefulset
    - kaiwudb.kubernetes.init
    - kaiwudb.kubernetes.scale
    - kaiwudb.kubernetes.upgrade
