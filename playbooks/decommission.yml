# SPDX-License-Identifier: GPL-3.0-or-later
# Decommissions one node. kaiwudb_node is the name of its pod, an ordinal or a node id. kaiwudb_node_state=active takes the node back.
---
- name: Decommission a node of a KaiwuDB cluster
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: decommission
  tasks:
    - name: Check that kaiwudb_node is given
      kaiwudb.kubernetes.kaiwudb_show:
        failure: >-
          {{ 'kaiwudb_node is missing. Give the name of a pod (orders-3), an ordinal (3) or a node id (id=4).'
          if kaiwudb_node | default('') in ['', none] else '' }}
      vars:
        __kaiwudb_reason: invalid_option

    - name: Decommission
      block:
        - name: Decommission the node, or take it back
          ansible.builtin.import_tasks: tasks/decommission.yml

        - name: Show the result
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ [kaiwudb_result.msg] }}"
            msg: "{{ kaiwudb_result.msg }}"
      always:
        - name: End the batch
          ansible.builtin.import_tasks: tasks/end_batch.yml
