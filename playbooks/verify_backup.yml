# SPDX-License-Identifier: GPL-3.0-or-later
# Restores the newest backup of each cluster into a test cluster, compares all tables, marks the backup as verified, and removes the test cluster.
---
- name: Verify the backups of KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ kaiwudb_serial | default('100%', true) }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: verify_backup
  tasks:
    - name: Take a turn
      block:
        - name: Verify the newest backup
          ansible.builtin.import_tasks: tasks/verify_backup.yml

        - name: Remember the success
          ansible.builtin.set_fact:
            __kaiwudb_succeeded: true
      always:
        - name: End the batch
          ansible.builtin.import_tasks: tasks/end_batch.yml

        - name: End the turn
          ansible.builtin.import_tasks: tasks/turn/end.yml

- name: Report the clusters that have failed
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  vars_files: [vars/controller.yml]
  vars:
    __kaiwudb_playbook: verify_backup
  tasks:
    - name: Report a failure
      ansible.builtin.import_tasks: tasks/turn/fail.yml
