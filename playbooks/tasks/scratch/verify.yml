# SPDX-License-Identifier: GPL-3.0-or-later
# Verifies the backup of one cluster, from the creation of its test cluster to the removal.
---
- name: Read the state of the cluster
  ansible.builtin.import_tasks: ../status.yml

- name: Remember its options
  ansible.builtin.set_fact:
    __kaiwudb_live: "{{ kaiwudb_result.cluster.options | combine({'image': kaiwudb_result.cluster.image}) }}"
    # With its id, because another cluster may have the same name.
    __kaiwudb_backed_up: >-
      {{ kaiwudb_restore_cluster | default(__kaiwudb_proven
         ~ ('-' ~ kaiwudb_result.journal.cluster_id[:8] if kaiwudb_result.journal.cluster_id else ''), true) }}

- name: Check whether an earlier run has left a test cluster
  ansible.builtin.import_tasks: look.yml

- name: Check that it is a test cluster
  kaiwudb.kubernetes.kaiwudb_show:
    failure: >-
      The test cluster would be called {{ __kaiwudb_scratch }}, but namespace {{ __kaiwudb_scratch_namespace }} already has another cluster with this name.
      Nothing was changed. Set kaiwudb_verify_namespace to another namespace.
  when: kaiwudb_result.exists and kaiwudb_result.cluster.options.pod_labels | default({}, true) != __kaiwudb_scratch_label

- name: Remove that test cluster, because a restore overwrites nothing
  ansible.builtin.include_tasks: remove.yml
  when: kaiwudb_result.exists

- name: Verify the backup
  block:
    - name: Create a test cluster
      ansible.builtin.import_tasks: make.yml

    - name: Remember how long that took
      ansible.builtin.set_fact:
        __kaiwudb_creation_seconds: "{{ kaiwudb_result.seconds }}"

    - name: Restore the backup
      ansible.builtin.import_tasks: restore.yml
      when: not ansible_check_mode # there is no cluster then to restore into

    - name: Remember the result
      ansible.builtin.set_fact:
        __kaiwudb_proof: "{{ kaiwudb_result }}"
      when: not ansible_check_mode
  always:
    - name: Remove the test cluster
      ansible.builtin.import_tasks: remove.yml

- name: Check that the key opens the identity
  kaiwudb.kubernetes.kaiwudb_show:
    failure: >-
      kaiwudb_backup_key does not open the CA and the passwords of backup {{ __kaiwudb_proof.backup.name }}, so a rebuild would fail.
      Give the key with which it was made, or make a new backup.
  when: __kaiwudb_proof is defined and __kaiwudb_proof.identity == 'wrong_key'

- name: Show the result
  kaiwudb.kubernetes.kaiwudb_show:
    lines: "{{ __kaiwudb_proof.status + [__kaiwudb_identity[__kaiwudb_proof.identity], __kaiwudb_forecast] }}"
  when: __kaiwudb_proof is defined
  vars:
    __kaiwudb_identity:
      opened: "identity: kaiwudb_backup_key opens it"
      closed: "identity: NOT VERIFIED, because kaiwudb_backup_key is not set"
      none: "identity: this backup was made without kaiwudb_backup_key, so a rebuild would bring back neither CA nor passwords"
    __kaiwudb_seconds: "{{ __kaiwudb_creation_seconds | float + __kaiwudb_proof.seconds }}"
    __kaiwudb_forecast: >-
      rebuild: at the speed of this single node, open for clients within
      {{ ((__kaiwudb_seconds | float - __kaiwudb_proof.history_seconds) / 60) | round(0, 'ceil') | int }} min,
      and complete within {{ (__kaiwudb_seconds | float / 60) | round(0, 'ceil') | int }} min

- name: Fail if a table differs
  kaiwudb.kubernetes.kaiwudb_show:
    failure: >-
      Backup {{ __kaiwudb_proof.backup.name }} was restored with differences: {{ __kaiwudb_differing | join('; ') }}.
      The test cluster is removed again. Make a new backup and verify it.
  when: __kaiwudb_proof is defined and __kaiwudb_differing | length > 0
  vars:
    __kaiwudb_differing: "{{ __kaiwudb_proof.tables | rejectattr('same') | map(attribute='differences') | list }}"
