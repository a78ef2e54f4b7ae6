# SPDX-License-Identifier: GPL-3.0-or-later
# Ends all pods of clusters and keeps their volumes, certificates and addresses. Playbook start brings them back.
---
- name: Stop KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: stop
  tasks:
    - name: Stop
      block:
        - name: End all pods, and keep their data
          ansible.builtin.import_tasks: tasks/stop.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: stop
