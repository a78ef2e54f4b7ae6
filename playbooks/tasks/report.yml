# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the report
  kaiwudb.kubernetes.kaiwudb_support_bundle:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    content: report
    dest: >-
      {{ ['' if kaiwudb_report_dest | default('', true) | trim is match('(?i)s3:') else lookup('ansible.builtin.env', 'PWD') | default('.', true),
      kaiwudb_report_dest | default('', true) | trim | expandvars | expanduser] | path_join }}
    max_runtime: "{{ kaiwudb_max_runtime | default(omit, true) }}"
  vars:
    __kaiwudb_reads: [connection, s3_*]
    __kaiwudb_keeps: dest
  register: kaiwudb_result
