# SPDX-License-Identifier: GPL-3.0-or-later
# Shows the state of clusters: one in full, several in a line each, or all in full with kaiwudb_details. Changes nothing. With kaiwudb_alert it fails if a
# cluster has a problem, so that cron or AWX can tell somebody.
---
- name: Show the status of KaiwuDB clusters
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
    __kaiwudb_results: >-
      {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars) | map(attribute='kaiwudb_result', default={}))) }}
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
        - name: Show the status
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ __kaiwudb_results | kaiwudb.kubernetes.status(kaiwudb_details | default('')) }}"
          run_once: true
          # The last batch shows it, or one of which no cluster is left, for Ansible ends there.
          when: ansible_play_batch == [] or __kaiwudb_results.values() is all
