# SPDX-License-Identifier: GPL-3.0-or-later
# Runs SQL statements (kaiwudb_query) or a file (kaiwudb_sql_file) on each cluster.
---
- name: Run SQL on KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: sql
  tasks:
    - name: SQL
      block:
        - name: Run SQL
          ansible.builtin.import_tasks: tasks/sql.yml

        - name: Show the result
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ ([inventory_hostname ~ ':'] if ansible_play_hosts_all | length > 1 else []) + kaiwudb_result | kaiwudb.kubernetes.sql_answer }}"
            msg: "{{ kaiwudb_result.rows | default(kaiwudb_result.msg, true) }}"
      always:
        - name: End the batch
          ansible.builtin.import_tasks: tasks/end_batch.yml
