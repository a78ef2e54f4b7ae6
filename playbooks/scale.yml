# SPDX-License-Identifier: GPL-3.0-or-later
# Adds or removes database nodes, up or down to kaiwudb_replicas.
---
- name: Scale KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: scale
  tasks:
    - name: Check that kaiwudb_replicas is given
      kaiwudb.kubernetes.kaiwudb_show:
        failure: >-
          {{ 'kaiwudb_replicas is missing. Give the number of nodes that the cluster should have. Nothing was changed.'
          if kaiwudb_replicas | default('') in ['', none] else '' }}
      vars:
        __kaiwudb_reason: invalid_option
        __kaiwudb_reads: [replicas] # names a misspelt one

    - name: Scale
      block:
        - name: Add or remove nodes
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.cluster
          vars:
            __kaiwudb_operations: [scale_out, scale_in]
      always: # failed clusters belong to the table too
        - name: Note what was asked of the cluster
          ansible.builtin.set_fact:
            __kaiwudb_asked: "scale {{ kaiwudb_replicas | default('', true) }}"

        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: scale
            __kaiwudb_by_host: "{{ __kaiwudb_asked_by_host }}"
