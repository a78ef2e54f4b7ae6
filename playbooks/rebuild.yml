# SPDX-License-Identifier: GPL-3.0-or-later
# Makes a lost cluster again from the inventory and its backups. Clients write before the history is back.
---
- name: Rebuild KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: rebuild
  tasks:
    - name: Rebuild
      block:
        - name: Rebuild the cluster from its backups
          ansible.builtin.import_tasks: tasks/rebuild.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: rebuild
