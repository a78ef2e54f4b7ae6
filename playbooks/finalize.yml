# SPDX-License-Identifier: GPL-3.0-or-later
# Finalises an upgrade: raises the cluster version and deletes the snapshot. After this the upgrade cannot be undone.
---
- name: Finalise the upgrade of KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: finalize
  tasks:
    - name: Finalise
      block:
        - name: Raise the cluster version
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.cluster
          vars:
            __kaiwudb_operations: [finalize]
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: finalize
