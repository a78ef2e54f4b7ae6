# SPDX-License-Identifier: GPL-3.0-or-later
# Proposes the size of a cluster, from the number of devices and what they write. Asks no cluster, and changes nothing.
---
- name: Propose the size of a KaiwuDB cluster
  hosts: localhost
  connection: local
  gather_facts: false
  strategy: linear
  vars_files: [vars/controller.yml]
  vars:
    __kaiwudb_playbook: size
  tasks:
    - name: Show the proposal
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ __kaiwudb_size.lines }}"
        failure: "{{ __kaiwudb_size.failure }}"
      vars:
        __kaiwudb_reason: invalid_option
        __kaiwudb_reads: [size_*, durability]
        __kaiwudb_size: >-
          {{ kaiwudb_size_devices | default('') | kaiwudb.kubernetes.sizing(kaiwudb_size_every | default('1s', true), kaiwudb_size_values | default(1, true),
          kaiwudb_size_retention | default('365d', true), kaiwudb_durability | default(''), kaiwudb_size_sync_time | default('2ms', true)) }}
