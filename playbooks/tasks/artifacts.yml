# SPDX-License-Identifier: GPL-3.0-or-later
# AWX gives these statistics to the next job of a workflow, as extra variables.
---
- name: Keep the results for the next job
  ansible.builtin.set_stats:
    aggregate: false
    data:
      kaiwudb_job:
        changed: "{{ __kaiwudb_changed | default(__kaiwudb_artifact.changed) }}"
        failed: "{{ __kaiwudb_failed_hosts | default(ansible_play_hosts_all | reject('in', ansible_play_hosts)) }}"
        unfinished: "{{ __kaiwudb_artifact.unfinished }}"
        reasons: "{{ __kaiwudb_artifact.reasons }}"
        files: "{{ __kaiwudb_artifact.files }}"
  vars:
    __kaiwudb_artifact: "{{ __kaiwudb_results | kaiwudb.kubernetes.artifact }}"
  run_once: true
  when: lookup('ansible.builtin.env', 'JOB_ID') != '' or lookup('ansible.builtin.env', 'AWX_ISOLATED_DATA_DIR') != '' # AWX, or ansible-runner
