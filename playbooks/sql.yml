# SPDX-License-Identifier: GPL-3.0-or-later
# Runs SQL statements (kaiwudb_query) or a file (kaiwudb_sql_file) on each cluster.
---
- name: Run SQL on KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  # Ansible ends at a batch that fails as a whole. If all clusters may fail, they form one batch, and take turns in it.
  serial: >-
    {{ '100%' if kaiwudb_serial | default(0) | int and kaiwudb_max_fail_percentage | default('') | string in ['100', '100%']
    else kaiwudb_serial | default('100%', true) }}
  throttle: "{{ kaiwudb_serial | default(0) | int }}"
  max_fail_percentage: "{{ 100 if kaiwudb_max_fail_percentage | default('') in ['', none] else kaiwudb_max_fail_percentage }}"
  vars:
    ansible_python_interpreter: "{{ kaiwudb_python | default(ansible_playbook_python, true) }}"
    ansible_become: "{{ ansible_connection | default('local') != 'local' and hostvars[inventory_hostname].ansible_become | default(false) }}"
  tasks:
    - name: Run SQL
      ansible.builtin.import_tasks: tasks/sql.yml

    - name: Show the result
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ ([inventory_hostname ~ ':'] if ansible_play_hosts_all | length > 1 else []) + kaiwudb_result | kaiwudb.kubernetes.sql_answer }}"
        msg: "{{ kaiwudb_result.rows | default(kaiwudb_result.msg, true) }}"
