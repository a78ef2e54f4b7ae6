# SPDX-License-Identifier: GPL-3.0-or-later
# Lists the differences between the inventory and its clusters. Changes nothing. kaiwudb_report_file gets the answer as JSON.
---
- name: Compare KaiwuDB clusters with the inventory
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  vars_files: [vars/controller.yml]
  vars:
    __kaiwudb_playbook: drift
    __kaiwudb_drift: "{{ __kaiwudb_results | kaiwudb.kubernetes.drift }}"
    __kaiwudb_wishes: "{{ ansible_play_hosts | map('extract', hostvars, '__kaiwudb_wish') }}"
  tasks:
    - name: Compare the cluster with the inventory
      ansible.builtin.import_tasks: tasks/compare.yml
      vars:
        __kaiwudb_operations: [create, initialize, reconfigure, scale_out, scale_in, upgrade]
        __kaiwudb_shows_plans: false # the table has what differs
        kaiwudb_confirm: "{{ kaiwudb_name | default(inventory_hostname, true) }}" # nothing goes: this only looks

    - name: Keep the results
      ansible.builtin.import_tasks: tasks/artifacts.yml
      vars:
        __kaiwudb_changed: "{{ __kaiwudb_drift.differ }}"
        __kaiwudb_failed_hosts: "{{ __kaiwudb_drift.unknown }}"

    - name: Show the differences
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ __kaiwudb_drift.lines }}"
      run_once: true

    - name: Note what each cluster asks for
      ansible.builtin.set_fact:
        __kaiwudb_wish:
          host: "{{ inventory_hostname }}"
          file: "{{ kaiwudb_report_file | default('', true) }}"
          may_differ: "{{ kaiwudb_fail_on_drift | default('') | string | trim | lower in ['', 'none', 'false', 'no', 'off', '0', 'n', 'f'] }}"

    - name: Write the report
      ansible.builtin.copy:
        content: "{{ __kaiwudb_drift.clusters | to_nice_json }}"
        dest: "{{ [lookup('ansible.builtin.env', 'PWD') | default('.', true), item | trim | expandvars | expanduser] | path_join }}"
        mode: "0644"
      check_mode: false
      diff: false
      run_once: true
      loop: "{{ __kaiwudb_wishes | map(attribute='file') | select | unique }}"

    - name: Fail if a cluster could not be compared, or must not differ
      kaiwudb.kubernetes.kaiwudb_show:
        failure: "{{ [__kaiwudb_unknown, __kaiwudb_differ] | select | join(' ') }}"
      run_once: true
      vars:
        __kaiwudb_unknown: "{{ 'Clusters that could not be compared: ' ~ __kaiwudb_drift.unknown | join(', ') ~ '.' if __kaiwudb_drift.unknown else '' }}"
        __kaiwudb_forbidden: "{{ __kaiwudb_wishes | rejectattr('may_differ') | map(attribute='host') | select('in', __kaiwudb_drift.differ) }}"
        __kaiwudb_differ: "{{ 'Clusters that differ: ' ~ __kaiwudb_forbidden | join(', ') ~ '.' if __kaiwudb_forbidden else '' }}"
