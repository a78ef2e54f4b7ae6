# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create a test cluster to restore into
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ __kaiwudb_scratch }}"
    namespace: "{{ __kaiwudb_scratch_namespace }}"
    engine: "{{ __kaiwudb_live.engine | default(omit, true) }}"
    image: "{{ __kaiwudb_live.image | default(omit, true) }}"
    image_pull_policy: "{{ __kaiwudb_live.image_pull_policy | default(omit, true) }}"
    image_pull_secrets: "{{ __kaiwudb_live.image_pull_secrets | default(omit, true) }}"
    backup_image: "{{ __kaiwudb_live.backup_image | default(omit, true) }}"
    binary: "{{ __kaiwudb_live.binary | default(omit, true) }}"
    storage: "{{ __kaiwudb_live.storage | default(omit, true) }}"
    storage_class: "{{ __kaiwudb_live.storage_class | default(omit, true) }}"
    local_path: "{{ __kaiwudb_live.local_path | default(omit, true) }}"
    node_selector: "{{ __kaiwudb_live.node_selector | default(omit, true) }}"
    tolerations: "{{ __kaiwudb_live.tolerations | default(omit, true) }}"
    storage_size: "{{ kaiwudb_verify_storage_size | default(__kaiwudb_live.storage_size, true) }}"
    run_as: "{{ kaiwudb_run_as | default(__kaiwudb_live.run_as, true) | default('image' if __kaiwudb_live.security == 'insecure' else omit, true) }}"
    single_node: true
    profile: trial
    security: generated
    create_namespace: true
    pod_labels: "{{ __kaiwudb_scratch_label }}"
    operations: create,initialize
  vars:
    __kaiwudb_reads: [connection]
  register: kaiwudb_result
