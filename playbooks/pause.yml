# SPDX-License-Identifier: GPL-3.0-or-later
# Forbids changes to clusters. -e kaiwudb_pause=false or -e kaiwudb_paused=false allows them again.
---
- name: Pause KaiwuDB clusters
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
    kaiwudb_paused: "" # hides the inventory's value, so that only -e can set it
    ansible_python_interpreter: "{{ kaiwudb_python | default(ansible_playbook_python, true) }}"
    ansible_become: "{{ ansible_connection | default('local') != 'local' and hostvars[inventory_hostname].ansible_become | default(false) }}"
  tasks:
    - name: Pause
      block:
        - name: Pause the cluster, or end the pause
          ansible.builtin.import_tasks: tasks/pause.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: >-
              {{ 'pause' if [kaiwudb_pause | default(''), kaiwudb_paused, 'true'] | reject('in', ['', none]) | first | string | trim | lower
              in ['true', 'yes', 'on', '1', 'y', 't'] else 'resume' }}
