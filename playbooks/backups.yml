# SPDX-License-Identifier: GPL-3.0-or-later
# Lists the backups of each cluster.
# Fails if the newest one is older than kaiwudb_backup_max_age, or the newest verified one older than kaiwudb_backup_max_verified_age.
---
- name: List the backups of KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: backups
  tasks:
    - name: Backups
      block:
        - name: List the backups
          ansible.builtin.import_tasks: tasks/backups.yml
      always:
        - name: End the batch
          ansible.builtin.import_tasks: tasks/end_batch.yml
