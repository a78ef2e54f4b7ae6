# SPDX-License-Identifier: GPL-3.0-or-later
# Collects all information about each cluster in one file, without secrets, for somebody who has no access to it. Changes nothing.
---
- name: Write support bundles of KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: support_bundle
  tasks:
    - name: Support bundle
      block:
        - name: Write the support bundle
          ansible.builtin.import_tasks: tasks/support_bundle.yml

        - name: Show the result
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ [kaiwudb_result.msg] }}"
            msg: "{{ kaiwudb_result.msg }}"
      always:
        - name: End the batch
          ansible.builtin.import_tasks: tasks/end_batch.yml
