# SPDX-License-Identifier: GPL-3.0-or-later
# Restarts the nodes one by one, each after its gates. If you set kaiwudb_restart, a second run with the same text restarts nothing.
---
- name: Restart KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: restart
  tasks:
    - name: Restart
      block:
        - name: Restart the nodes one by one
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.cluster
          vars:
            __kaiwudb_operations: [reconfigure]
            kaiwudb_restart_id: "{{ kaiwudb_restart | default(now(utc=true, fmt='%Y-%m-%dT%H:%M:%SZ'), true) }}"
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: restart
