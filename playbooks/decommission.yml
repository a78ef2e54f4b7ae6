# SPDX-License-Identifier: GPL-3.0-or-later
# Decommissions one node. kaiwudb_node is the name of its pod, an ordinal or a node id. kaiwudb_node_state=active takes the node back.
---
- name: Decommission a node of a KaiwuDB cluster
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  # Ansible ends at a batch that fails as a whole. If all clusters may fail, they form one batch, and take turns in it.
  serial: >-
    {{ '100%' if kaiwudb_serial | default(0) | int and kaiwudb_max_fail_percentage | default('') | string in ['100', '100%']
    else kaiwudb_serial | default('100%', true) }}
  throttle: "{{ kaiwudb_serial | default(0) | int }}"
  max_fail_percentage: "{{ 100 if kaiwudb_max_fail_percentage | default('') in ['', none] else kaiwudb_max_fail_percentage }}"
  vars:
    ansible_python_interpreter: "{{ kaiwudb_python | default(ansible_playbook_python, true) }}"
    ansible_become: "{{ ansible_connection | default('local') != 'local' and hostvars[inventory_hostname].ansible_become | default(false) }}"
  tasks:
    - name: Check that kaiwudb_node is given
      kaiwudb.kubernetes.kaiwudb_show:
        failure: >-
          {{ 'kaiwudb_node is missing. Give the name of a pod (orders-3), an ordinal (3) or a node id (id=4).'
          if kaiwudb_node | default('') in ['', none] else '' }}

    - name: Decommission
      ansible.builtin.import_tasks: tasks/decommission.yml

    - name: Show the result
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ [kaiwudb_result.msg] }}"
        msg: "{{ kaiwudb_result.msg }}"
