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
    __kaiwudb_proven: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    # A cluster's name has 40 characters at most: of a long one only the beginning, and what tells it from others.
    __kaiwudb_scratch: >-
      {{ __kaiwudb_proven if __kaiwudb_proven | length < 34 else __kaiwudb_proven[:26] ~ '-' ~ (__kaiwudb_proven | hash('sha256'))[:6] }}-verify
    __kaiwudb_scratch_namespace: "{{ kaiwudb_verify_namespace | default(kaiwudb_namespace | default('') ~ '-verify', true) }}"
    # By this label alone is known that a cluster may go.
    __kaiwudb_scratch_label: {kaiwudb.kubernetes/made-for: verification}
  tasks:
    - name: Take a turn
      block:
        - name: Verify the newest backup
          ansible.builtin.import_tasks: tasks/scratch/verify.yml

        - name: Remember the success
          ansible.builtin.set_fact:
            __kaiwudb_succeeded: true
      always:
        - name: End the turn
          ansible.builtin.import_tasks: tasks/turn/end.yml

- name: Report the clusters that have failed
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  vars_files: [vars/controller.yml]
  tasks:
    - name: Report a failure
      ansible.builtin.import_tasks: tasks/turn/fail.yml
