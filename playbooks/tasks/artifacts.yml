# SPDX-License-Identifier: GPL-3.0-or-later
# AWX gives these statistics to the next job of a workflow, as extra variables.
---
- name: Keep the results for the next job
  ansible.builtin.set_stats:
    aggregate: false
    data:
      kaiwudb_job:
        changed: "{{ __kaiwudb_changed | default(__kaiwudb_rows | selectattr('1.changed', 'defined') | selectattr('1.changed') | map('first')) }}"
        failed: "{{ __kaiwudb_failed_hosts | default(ansible_play_hosts_all | reject('in', ansible_play_hosts)) }}"
        reasons: "{{ dict(__kaiwudb_rows | map('first') | zip(__kaiwudb_rows | map(attribute='1.reason', default='')) | selectattr('1')) }}"
  vars:
    __kaiwudb_rows: "{{ __kaiwudb_results | dictsort }}"
  run_once: true
  when: lookup('ansible.builtin.env', 'JOB_ID') != '' or lookup('ansible.builtin.env', 'AWX_ISOLATED_DATA_DIR') != '' # AWX, or ansible-runner
