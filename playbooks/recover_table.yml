# SPDX-License-Identifier: GPL-3.0-or-later
# Recovers a table that was emptied, changed or dropped, under a new name. It needs no backup, as long as the cluster still has the old rows.
---
- name: Recover a table
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ kaiwudb_serial | default('100%', true) }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: recover_table
  tasks:
    - name: Recover
      block:
        - name: Create a directory for its rows
          ansible.builtin.tempfile:
            state: directory
            prefix: kaiwudb-recover-
          register: __kaiwudb_place
          check_mode: false
          changed_when: false

        - name: Refuse a paused cluster, as the real run does when it writes
          ansible.builtin.include_tasks: tasks/recover/pause.yml
          when: ansible_check_mode

        - name: Read the table as it was
          ansible.builtin.import_tasks: tasks/recover/read.yml

        - name: Write the table under its new name
          ansible.builtin.include_tasks: tasks/recover/write.yml
          when: not ansible_check_mode # what was read is shown then

        - name: Show the result
          kaiwudb.kubernetes.kaiwudb_show:
            lines: "{{ kaiwudb_result.status | default([kaiwudb_result.msg], true) }}"

        - name: Remember the success
          ansible.builtin.set_fact:
            __kaiwudb_succeeded: true
      always:
        - name: Delete the directory
          ansible.builtin.file:
            path: "{{ __kaiwudb_place.path }}"
            state: absent
          when: __kaiwudb_place.path is defined
          check_mode: false
          changed_when: false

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
    __kaiwudb_playbook: recover_table
  tasks:
    - name: Report a failure
      ansible.builtin.import_tasks: tasks/turn/fail.yml
