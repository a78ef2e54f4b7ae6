# SPDX-License-Identifier: GPL-3.0-or-later
# Makes a lost cluster again from the inventory and its backups. Clients write before the history is back.
---
- name: Rebuild KaiwuDB clusters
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
    - name: Rebuild
      block:
        - name: Rebuild the cluster from its backups
          ansible.builtin.import_tasks: tasks/rebuild.yml
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: rebuild
