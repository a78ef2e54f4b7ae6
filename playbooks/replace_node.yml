# SPDX-License-Identifier: GPL-3.0-or-later
# Replaces a node whose Kubernetes node or disk is lost. kaiwudb_node is the name of its pod or its ordinal. Limit the run to its cluster.
---
- name: Replace a lost node of a KaiwuDB cluster
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: replace_node
  tasks:
    - name: Replace
      block:
        - name: Replace the node
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.replace_node
      always: # failed clusters belong to the table too
        - name: Note what was asked of the cluster
          ansible.builtin.set_fact:
            __kaiwudb_asked: "replace {{ kaiwudb_node | default('?') }}"

        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: replace_node
            __kaiwudb_by_host: "{{ __kaiwudb_asked_by_host }}"
