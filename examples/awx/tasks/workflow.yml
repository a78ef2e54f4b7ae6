# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Workflow
  awx.awx.workflow_job_template:
    name: "{{ workflow.name }}"
    description: "{{ workflow.description }}"
    organization: "{{ awx_organization }}"
    allow_simultaneous: true # otherwise a waiting approval would block all other clusters
    survey_enabled: true
    survey_spec: {name: "{{ workflow.name }}", description: "{{ workflow.description }}", spec: "{{ workflow.survey }}"}
  register: awx_workflow

- name: Notification of approvals; the jobs tell of their own failures
  awx.awx.workflow_job_template:
    name: "{{ workflow.name }}"
    organization: "{{ awx_organization }}"
    notification_templates_approvals: "{{ query('awx.awx.controller_api', endpoint, return_ids=true) | union(awx_notification) }}"
  vars:
    endpoint: workflow_job_templates/{{ awx_workflow.id }}/notification_templates_approvals
  when: awx_notification != []

# One by one: workflow_job_template could create them too, but would report a change for every approval.
- name: Nodes of the workflow
  awx.awx.workflow_job_template_node:
    identifier: "{{ item.identifier }}"
    workflow_job_template: "{{ awx_workflow.id }}"
    organization: "{{ awx_organization }}"
    unified_job_template: "{{ item.template | default(omit) }}"
    lookup_organization: "{{ awx_organization if item.template is defined else omit }}"
    approval_node: "{{ item.approval | default(omit) }}"
    job_type: "{{ item.job_type | default(omit) }}"
    diff_mode: "{{ item.diff_mode | default(omit) }}"
    extra_data: "{{ item.extra_data | default(omit) }}"
  loop: "{{ workflow.nodes }}"
  loop_control:
    label: "{{ item.identifier }}"

- name: Order of the nodes
  awx.awx.workflow_job_template_node:
    identifier: "{{ item.0.identifier }}"
    workflow_job_template: "{{ awx_workflow.id }}"
    organization: "{{ awx_organization }}"
    success_nodes: ["{{ item.1.identifier }}"]
  loop: "{{ workflow.nodes[:-1] | zip(workflow.nodes[1:]) }}"
  loop_control:
    label: "{{ item.0.identifier }} → {{ item.1.identifier }}"
