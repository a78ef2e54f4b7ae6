# SPDX-License-Identifier: GPL-3.0-or-later
# Brings back clusters that playbook stop has stopped, with the same data. Certificates that have expired meanwhile are renewed first.
---
- name: Start KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: start
  tasks:
    - name: Start
      block:
        - name: Bring back all pods with their data
          ansible.builtin.import_tasks: tasks/start.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: start
