# SPDX-License-Identifier: GPL-3.0-or-later
# Restores the newest backup of each cluster into a test cluster, compares all tables, marks the backup as verified, and removes the test cluster.
---
- name: Verify the backups of KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ kaiwudb_serial | default('100%', true) }}"
  max_fail_percentage: "{{ 100 if kaiwudb_max_fail_percentage | default('') in ['', none] else kaiwudb_max_fail_percentage }}"
  vars:
    ansible_python_interpreter: "{{ kaiwudb_python | default(ansible_playbook_python, true) }}"
    ansible_become: "{{ ansible_connection | default('local') != 'local' and hostvars[inventory_hostname].ansible_become | default(false) }}"
    __kaiwudb_proven: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    # A cluster's name has 40 characters at most: of a long one only the beginning, and what tells it from others.
    __kaiwudb_scratch: >-
      {{ __kaiwudb_proven if __kaiwudb_proven | length < 34 else __kaiwudb_proven[:26] ~ '-' ~ (__kaiwudb_proven | hash('sha256'))[:6] }}-verify
    __kaiwudb_scratch_namespace: "{{ kaiwudb_verify_namespace | default(kaiwudb_namespace | default('') ~ '-verify', true) }}"
    # By this label alone is known that a cluster may go.
    __kaiwudb_scratch_label: {kaiwudb.kubernetes/made-for: verification}
  tasks:
    - name: Read the state of the cluster
      ansible.builtin.import_tasks: tasks/status.yml

    - name: Remember its options
      ansible.builtin.set_fact:
        __kaiwudb_live: "{{ kaiwudb_result.cluster.options | combine({'image': kaiwudb_result.cluster.image}) }}"
        # With its id, because another cluster may have the same name.
        __kaiwudb_backed_up: >-
          {{ kaiwudb_restore_cluster | default(__kaiwudb_proven
             ~ ('-' ~ kaiwudb_result.journal.cluster_id[:8] if kaiwudb_result.journal.cluster_id else ''), true) }}

    - name: Check whether an earlier run has left a test cluster
      ansible.builtin.import_tasks: tasks/scratch/look.yml

    - name: Check that it is a test cluster
      kaiwudb.kubernetes.kaiwudb_show:
        failure: >-
          The test cluster would be called {{ __kaiwudb_scratch }}, but namespace {{ __kaiwudb_scratch_namespace }} already has another cluster with this name.
          Nothing was changed. Set kaiwudb_verify_namespace to another namespace.
      when: kaiwudb_result.exists and kaiwudb_result.cluster.options.pod_labels | default({}, true) != __kaiwudb_scratch_label

    - name: Verify the backup
      block:
        - name: Create a test cluster
          ansible.builtin.import_tasks: tasks/scratch/make.yml

        - name: Restore the backup
          ansible.builtin.import_tasks: tasks/scratch/restore.yml
          when: not ansible_check_mode # there is no cluster then to restore into

        - name: Remember the result
          ansible.builtin.set_fact:
            __kaiwudb_proof: "{{ kaiwudb_result }}"
          when: not ansible_check_mode
      always:
        - name: Remove the test cluster
          ansible.builtin.import_tasks: tasks/scratch/remove.yml

    - name: Show the result
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ __kaiwudb_proof.status }}"
      when: __kaiwudb_proof is defined

    - name: Fail if a table differs
      kaiwudb.kubernetes.kaiwudb_show:
        failure: >-
          Backup {{ __kaiwudb_proof.backup.name }} was restored with differences: {{ __kaiwudb_differing | join('; ') }}.
          The test cluster is removed again. Make a new backup and verify it.
      when: __kaiwudb_proof is defined and __kaiwudb_differing | length > 0
      vars:
        __kaiwudb_differing: "{{ __kaiwudb_proof.tables | rejectattr('same') | map(attribute='differences') | list }}"
