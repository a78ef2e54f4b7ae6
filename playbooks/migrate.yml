# SPDX-License-Identifier: GPL-3.0-or-later
# Applies each file of the folder kaiwudb_migrations to each cluster, once and in the order of their versions.
---
- name: Migrate the schemas of KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: migrate
  tasks:
    - name: Migrate
      block:
        - name: Migrate the schema
          ansible.builtin.import_tasks: tasks/migrate.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: migrate
