# SPDX-License-Identifier: GPL-3.0-or-later
# Upgrades clusters to kaiwudb_image, pod by pod or offline, after the gates. With the image of a snapshot, it rolls back.
---
- name: Upgrade KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: upgrade
  tasks:
    - name: Upgrade
      block:
        - name: Upgrade the cluster
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.cluster
          vars:
            __kaiwudb_operations: [upgrade]
      always: # failed clusters belong to the table too
        - name: Note what was asked of the cluster
          ansible.builtin.set_fact:
            __kaiwudb_asked: "upgrade {{ (kaiwudb_image | default('', true)).split('@')[0].split(':')[-1] }}"

        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: upgrade
            __kaiwudb_by_host: "{{ __kaiwudb_asked_by_host }}"
