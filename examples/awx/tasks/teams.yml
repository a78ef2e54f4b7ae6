# SPDX-License-Identifier: GPL-3.0-or-later
# Rights are only added.
---
- name: Teams
  awx.awx.team:
    name: "{{ item }}"
    organization: "{{ awx_organization }}"
  loop: "{{ [kaiwudb_awx_operators, kaiwudb_awx_approvers] | select }}"

- name: Rights of the teams
  awx.awx.role:
    teams: ["{{ item.team }}"]
    role: "{{ item.role }}"
    lookup_organization: "{{ awx_organization }}"
    job_templates: "{{ item.templates | map(attribute='name') }}"
    workflows: "{{ item.workflows | map(attribute='name') }}"
  vars:
    guarded: "{{ kaiwudb_awx_job_templates | selectattr('for_approvers', 'defined') }}"
    others: "{{ kaiwudb_awx_job_templates | rejectattr('for_approvers', 'defined') }}"
  loop:
    - {team: "{{ kaiwudb_awx_operators }}", role: execute, templates: "{{ others }}", workflows: "{{ kaiwudb_awx_workflows }}"}
    - {team: "{{ kaiwudb_awx_operators }}", role: read, templates: "{{ guarded }}", workflows: []}
    - {team: "{{ kaiwudb_awx_approvers }}", role: execute, templates: "{{ kaiwudb_awx_job_templates }}", workflows: "{{ kaiwudb_awx_workflows }}"}
    - {team: "{{ kaiwudb_awx_approvers }}", role: approval, templates: [], workflows: "{{ kaiwudb_awx_workflows }}"}
  loop_control:
    label: "{{ item.team }}: {{ item.role }}"
  when: item.team != ''
