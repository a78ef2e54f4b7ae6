# SPDX-License-Identifier: GPL-3.0-or-later
# How many hosts a play works on at a time, and how many of them may fail.
---
# Ansible ends at a batch that fails as a whole. If all hosts may fail, they form one batch, and take turns in it.
__kaiwudb_serial: >-
  {{ '100%' if kaiwudb_serial | default(0) | int and kaiwudb_max_fail_percentage | default('') | string in ['100', '100%']
  else kaiwudb_serial | default('100%', true) }}
__kaiwudb_throttle: "{{ kaiwudb_serial | default(0) | int }}"
__kaiwudb_max_fail_percentage: "{{ 100 if kaiwudb_max_fail_percentage | default('') in ['', none] else kaiwudb_max_fail_percentage }}"
