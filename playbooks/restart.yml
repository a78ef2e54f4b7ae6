# SPDX-License-Identifier: GPL-3.0-or-later
# Restarts the nodes one by one, each after its gates. If you set kaiwudb_restart, a second run with the same text restarts nothing.
---
- name: Restart KaiwuDB clusters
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
