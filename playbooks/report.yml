# SPDX-License-Identifier: GPL-3.0-or-later
# Writes the state of each cluster and its last operations to an HTML file. Changes nothing.
---
- name: Write reports on KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: report
  tasks:
    - name: Report
      block:
        - name: Write the report
          ansible.builtin.import_tasks: tasks/report.yml

        - name: Show the result
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ [kaiwudb_result.msg] }}"
            msg: "{{ kaiwudb_result.msg }}"
      always:
        - name: End the batch
          ansible.builtin.import_tasks: tasks/end_batch.yml
