# SPDX-License-Identifier: GPL-3.0-or-later
# Takes over clusters that were created with kubectl or Helm, without a restart. With --check it only shows their variables for the inventory.
---
- name: Take over KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: adopt
  tasks:
    - name: Adopt
      block:
        - name: Take the cluster over
          ansible.builtin.import_tasks: tasks/adopt.yml

        - name: Show its variables for the inventory
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ (kaiwudb_result.variables | to_nice_yaml(indent=2, sort_keys=false)).splitlines() }}"

        - name: Write the variables to a file
          ansible.builtin.copy:
            content: "---\n{{ kaiwudb_result.variables | to_nice_yaml(indent=2, sort_keys=false) }}"
            dest: "{{ [lookup('ansible.builtin.env', 'PWD') | default('.', true), __kaiwudb_file | expandvars | expanduser] | path_join }}"
            mode: "0600"
          vars: # clusters that name the same file each get their own
            __kaiwudb_files: "{{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='kaiwudb_adopt_file', default='') }}"
            __kaiwudb_is_shared: "{{ __kaiwudb_files | select('eq', kaiwudb_adopt_file) | list | length > 1 }}"
            __kaiwudb_file: "{{ kaiwudb_adopt_file | trim | splitext | join('-' ~ inventory_hostname if __kaiwudb_is_shared else '') }}"
          check_mode: false # of the cluster nothing changes
          when: kaiwudb_adopt_file | default('', true) | length > 0
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: adopt
