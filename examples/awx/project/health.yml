# SPDX-License-Identifier: GPL-3.0-or-later
# Fails if a cluster has a problem. In a workflow it also fails if the job before has left work undone.
---
- name: Check the job before
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Fail if it has not finished
      kaiwudb.kubernetes.kaiwudb_show:
        failure: "The job before has not finished {{ kaiwudb_job.unfinished | join(', ') }}. Launch its template again with the same answers."
      when: kaiwudb_job.unfinished | default([]) != []

- import_playbook: kaiwudb.kubernetes.status
  vars:
    kaiwudb_alert: true
