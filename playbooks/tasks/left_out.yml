# SPDX-License-Identifier: GPL-3.0-or-later
# Clusters at which a rollout would fail. Without kaiwudb_max_fail_percentage the rollout ends here.
---
- name: Show the reasons
  kaiwudb.kubernetes.kaiwudb_show:
    lines: "{{ __kaiwudb_obstacles.lines }}"
  run_once: true

- name: Leave them out of the waves
  ansible.builtin.group_by:
    key: kaiwudb_left_out
  changed_when: false

- name: Note their failure for the results of the waves
  ansible.builtin.set_fact:
    __kaiwudb_failure: left out

- name: Keep the results, in case no wave begins
  ansible.builtin.import_tasks: artifacts.yml
  vars:
    __kaiwudb_failed_hosts: "{{ __kaiwudb_obstacles.hosts }}"

- name: Fail for these clusters
  kaiwudb.kubernetes.kaiwudb_show:
    failure: This cluster is left out. The reason is above.
