# SPDX-License-Identifier: GPL-3.0-or-later
# Shows the state of clusters: one in full, several in a line each, or all in full with kaiwudb_details. Changes nothing, but records damaged replicas. With
# kaiwudb_alert it fails if a cluster has a problem, so that cron or AWX can tell somebody.
---
- name: Show the status of KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: status
  tasks:
    - name: Status
      block:
        - name: Read the state of the cluster
          ansible.builtin.import_tasks: tasks/status.yml
          vars:
            __kaiwudb_shows_failures: true

        - name: Fail if it could not be read
          kaiwudb.kubernetes.kaiwudb_show:
            failure: "{{ '' if kaiwudb_result.exists is defined else 'The status could not be read. The reason is below.' }}"

        - name: Fail if the cluster has a problem
          kaiwudb.kubernetes.kaiwudb_show:
            failure: "{{ kaiwudb_result.problems | join('; ') }}"
          when: kaiwudb_alert | default(false, true) | bool
      always:
        - name: Keep the results
          ansible.builtin.import_tasks: tasks/artifacts.yml

        - name: Show the status
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ __kaiwudb_results | kaiwudb.kubernetes.status(kaiwudb_details | default('')) }}"
            failure: "{{ __kaiwudb_why_it_stops }}"
          run_once: true
          when: __kaiwudb_ends
