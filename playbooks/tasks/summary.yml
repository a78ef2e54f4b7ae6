# SPDX-License-Identifier: GPL-3.0-or-later
# The end of every run: one table of all clusters, shown by the last batch that runs.
---
- name: Keep the results
  ansible.builtin.import_tasks: artifacts.yml

- name: Show the results
  kaiwudb.kubernetes.kaiwudb_show:
    lines: "{{ __kaiwudb_results | kaiwudb.kubernetes.summary(kaiwudb_asked) }}"
    failure: >-
      {{ 'The run stops before the next cluster: ' ~ __kaiwudb_failed ~ ' of ' ~ __kaiwudb_begun ~ ' failed, and kaiwudb_max_fail_percentage is '
      ~ __kaiwudb_may_fail ~ '.' if __kaiwudb_stops else '' }}
  run_once: true
  when: __kaiwudb_stops or ansible_play_batch == [] or __kaiwudb_results.values() is all
  vars:
    __kaiwudb_begun: "{{ __kaiwudb_results.values() | select | length }}"
    __kaiwudb_failed: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | length }}"
    __kaiwudb_may_fail: "{{ __kaiwudb_max_fail_percentage | string | replace('%', '') }}"
    # Ansible ends by itself where no cluster of a batch is left. Others that fail before a part "always" it does not count.
    __kaiwudb_stops: >-
      {{ ansible_play_batch != [] and __kaiwudb_results.values() is not all
      and __kaiwudb_failed | int * 100 > __kaiwudb_may_fail | float * __kaiwudb_begun | int }}
