# SPDX-License-Identifier: GPL-3.0-or-later
# The end of a batch in playbooks that have no table.
---
- name: Keep the results
  ansible.builtin.import_tasks: artifacts.yml

- name: Stop if too many clusters have failed
  kaiwudb.kubernetes.kaiwudb_show:
    failure: "{{ __kaiwudb_why_it_stops }}"
  run_once: true
  when: __kaiwudb_stops
