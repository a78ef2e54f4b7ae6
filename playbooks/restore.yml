# SPDX-License-Identifier: GPL-3.0-or-later
# Restores a backup: everything into an empty cluster, or kaiwudb_restore_databases or kaiwudb_restore_tables under new names.
---
- name: Restore KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: restore
  tasks:
    - name: Restore
      block:
        - name: Restore the backup
          ansible.builtin.import_tasks: tasks/restore.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: restore
