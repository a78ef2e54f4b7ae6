# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the backup in a test cluster
  kaiwudb.kubernetes.kaiwudb_backup_verify:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    location: "{{ kaiwudb_backup_location | default('') }}"
    backup: "{{ kaiwudb_restore_backup | default(omit, true) }}"
    cluster: "{{ kaiwudb_restore_cluster | default(omit, true) }}"
    key: "{{ kaiwudb_backup_key | default(omit, true) }}"
    time_limit: "{{ kaiwudb_verify_time_limit | default(omit, true) }}"
    test_namespace: "{{ kaiwudb_verify_namespace | default(omit, true) }}"
    storage_size: "{{ kaiwudb_verify_storage_size | default(omit, true) }}"
    run_as: "{{ kaiwudb_run_as | default(omit, true) }}"
    workers: "{{ omit if kaiwudb_restore_workers | default('') in ('', none) else kaiwudb_restore_workers }}"
    parallel: "{{ kaiwudb_backup_parallel | default(omit, true) }}"
    fallback:
      image: "{{ kaiwudb_image | default(omit, true) }}"
      image_pull_policy: "{{ kaiwudb_image_pull_policy | default(omit, true) }}"
      image_pull_secrets: "{{ kaiwudb_image_pull_secrets | default(omit, true) }}"
      backup_image: "{{ kaiwudb_backup_image | default(omit, true) }}"
      storage: "{{ kaiwudb_storage | default(omit, true) }}"
      storage_class: "{{ kaiwudb_storage_class | default(omit, true) }}"
      storage_size: "{{ kaiwudb_storage_size | default(omit, true) }}"
      local_path: "{{ kaiwudb_local_path | default(omit, true) }}"
      node_selector: "{{ kaiwudb_node_selector | default(omit, true) }}"
      tolerations: "{{ kaiwudb_tolerations | default(omit, true) }}"
  vars:
    __kaiwudb_reads: [connection, s3_*]
  register: kaiwudb_result

- name: Show the result
  kaiwudb.kubernetes.kaiwudb_show:
    lines: "{{ kaiwudb_result.status }}"
