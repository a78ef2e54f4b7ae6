# SPDX-License-Identifier: GPL-3.0-or-later
# How many hosts a play works on at a time, and how many of them may fail.
---
# Ansible ends at a batch that fails as a whole. If all hosts may fail, they form one batch, and take turns in it.
__kaiwudb_serial: >-
  {{ '100%' if kaiwudb_serial | default(0) | int and kaiwudb_max_fail_percentage | default('') | string in ['100', '100%']
  else kaiwudb_serial | default('100%', true) }}
__kaiwudb_throttle: "{{ kaiwudb_serial | default(0) | int }}"
__kaiwudb_max_fail_percentage: "{{ 100 if kaiwudb_max_fail_percentage | default('') in ['', none] else kaiwudb_max_fail_percentage }}"
# Tasks that run once see the variables of one host. If the clusters have different limits, the lowest counts.
__kaiwudb_limits: >-
  {{ ([kaiwudb_max_fail_percentage | default('')]
  + ansible_play_hosts_all | map('extract', hostvars) | map(attribute='kaiwudb_max_fail_percentage', default='') | list)
  | reject('in', ['', none]) | map('string') | map('replace', '%', '') | map('float') | list }}
# Ansible ends by itself where no cluster of a batch is left. Others that fail before a part "always" it does not count.
__kaiwudb_count:
  begun: "{{ __kaiwudb_results.values() | select | length }}"
  failed: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | length }}"
  tolerated: "{{ '%g' | format((__kaiwudb_limits + [100]) | min) }}"
__kaiwudb_stops: >-
  {{ ansible_play_batch != [] and __kaiwudb_results.values() is not all
  and __kaiwudb_count.failed | int * 100 > __kaiwudb_count.tolerated | float * __kaiwudb_count.begun | int }}
__kaiwudb_ends: "{{ __kaiwudb_stops or ansible_play_batch == [] or __kaiwudb_results.values() is all }}"
__kaiwudb_why_it_stops: >-
  {{ 'The run stops before the next cluster: ' ~ __kaiwudb_count.failed ~ ' of ' ~ __kaiwudb_count.begun
  ~ ' failed, and kaiwudb_max_fail_percentage is ' ~ __kaiwudb_count.tolerated ~ '.' if __kaiwudb_stops else '' }}
