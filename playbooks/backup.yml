# SPDX-License-Identifier: GPL-3.0-or-later
# Backs up each cluster to kaiwudb_backup_location, and deletes backups that are too old.
---
- name: Back up KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: backup
  tasks:
    - name: Back up
      block:
        - name: Back up the cluster
          ansible.builtin.import_tasks: tasks/backup.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: backup
