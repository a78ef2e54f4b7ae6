# SPDX-License-Identifier: GPL-3.0-or-later
# Removes clusters. kaiwudb_confirm must be the cluster's name. kaiwudb_volumes decides what happens to the data.
---
- name: Remove KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: remove
  tasks:
    - name: Remove
      block:
        - name: Remove the cluster
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.remove
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: remove
