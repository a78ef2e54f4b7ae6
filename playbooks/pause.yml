# SPDX-License-Identifier: GPL-3.0-or-later
# Forbids changes to clusters. -e kaiwudb_pause=false or -e kaiwudb_paused=false allows them again.
---
- name: Pause KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: pause
    kaiwudb_paused: "" # hides the inventory's value, so that only -e can set it
  tasks:
    - name: Pause
      block:
        - name: Pause the cluster, or end the pause
          ansible.builtin.import_tasks: tasks/pause.yml
      always: # failed clusters belong to the table too
        - name: Note what was asked of the cluster
          ansible.builtin.set_fact:
            __kaiwudb_asked: >-
              {{ 'pause' if [kaiwudb_pause | default(''), kaiwudb_paused, 'true'] | reject('in', ['', none]) | first | string | trim | lower
              in ['true', 'yes', 'on', '1', 'y', 't'] else 'resume' }}

        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: pause
            __kaiwudb_by_host: "{{ __kaiwudb_asked_by_host }}"
