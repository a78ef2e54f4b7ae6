# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the support bundle
  kaiwudb.kubernetes.kaiwudb_support_bundle:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    content: bundle
    dest: >-
      {{ ['' if kaiwudb_support_bundle_dest | default('', true) | trim is match('(?i)s3:') else lookup('ansible.builtin.env', 'PWD') |
      default('.', true), kaiwudb_support_bundle_dest | default('', true) | trim | expandvars | expanduser] | path_join }}
    max_runtime: "{{ kaiwudb_max_runtime | default(omit, true) }}"
    log_lines: "{{ kaiwudb_support_bundle_log_lines | default(omit, true) }}"
  vars:
    __kaiwudb_reads: [connection, s3_*]
    __kaiwudb_keeps: dest
  register: kaiwudb_result
