# SPDX-License-Identifier: GPL-3.0-or-later
# Creates one KaiwuDB cluster for each inventory host, or changes it to the state that the inventory describes.
---
- name: Deploy KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: deploy
  tasks:
    - name: Deploy
      block:
        - name: Create or change the cluster
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.cluster
            rolespec_validate: false # the module checks every option itself, without another task for each cluster
          vars:
            # The daily job of an AWX that release 1.4.0 has configured sets no kaiwudb_operations, and must not replace a lost cluster either.
            __kaiwudb_operations: >-
              {{ kaiwudb_operations | default(['reconfigure', 'scale_out'] if awx_job_template_name | default('') == 'KaiwuDB renew certificates'
              else ['create', 'initialize', 'reconfigure', 'scale_out'], true) }}
      always: # failed clusters belong to the table too
        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: deploy
