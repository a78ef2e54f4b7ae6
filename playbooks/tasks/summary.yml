# SPDX-License-Identifier: GPL-3.0-or-later
# The end of every run: one table of all clusters, shown by the last batch that runs.
---
- name: Keep the results
  ansible.builtin.import_tasks: artifacts.yml

- name: Show the results
  kaiwudb.kubernetes.kaiwudb_show:
    lines: "{{ __kaiwudb_results | kaiwudb.kubernetes.summary(kaiwudb_asked, by_host=__kaiwudb_by_host | default({})) }}"
    failure: "{{ __kaiwudb_why_it_stops }}"
  run_once: true
  when: __kaiwudb_ends
