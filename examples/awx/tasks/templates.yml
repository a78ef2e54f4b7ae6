# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read what was set in AWX
  ansible.builtin.set_fact:
    awx_templates: "{{ query('awx.awx.controller_api', 'job_templates', query_params={'organization': awx_organization, 'page_size': 200}, return_all=true) }}"
    awx_schedules: >-
      {{ query('awx.awx.controller_api', 'schedules', return_all=true,
      query_params={'name__startswith': 'KaiwuDB', 'unified_job_template__organization': awx_organization}) | map(attribute='name') }}

- name: Job templates
  awx.awx.job_template:
    name: "{{ item.name }}"
    description: "{{ item.description }}"
    organization: "{{ awx_organization }}"
    project: KaiwuDB
    playbook: "{{ item.playbook }}"
    inventory: "{{ awx_inventory.id }}"
    execution_environment: "{{ awx_image.id }}"
    job_type: run
    allow_simultaneous: "{{ not is_renewal }}" # each cluster has its own lock
    ask_job_type_on_launch: true # "check" shows the plan
    ask_diff_mode_on_launch: true
    credentials: "{{ (own_credentials + other_credentials) | map(attribute='id') }}"
    extra_vars: "{{ item.extra_vars | default({}) | combine(before.extra_vars | default('{}', true) | from_yaml or {}, renewal_vars if is_renewal else {}) }}"
    notification_templates_error: "{{ notifications | union(awx_notification) if awx_notification else omit }}"
    survey_enabled: "{{ item.survey is defined }}"
    survey_spec: "{{ {'name': item.name, 'description': item.description, 'spec': item.survey} if item.survey is defined else omit }}"
  vars:
    is_renewal: "{{ item.name == kaiwudb_awx_renewal.name }}"
    renewal_vars:
      awx_credential: "{{ awx_credentials.kubeconfig[0].url }}"
    before: "{{ awx_templates | selectattr('name', 'eq', item.name) | first | default({}) }}"
    own_credentials: "{{ awx_credentials.kubeconfig + awx_credentials.vault + awx_credentials['renewal' if is_renewal else 'bucket'] }}"
    # A template can have only one credential of each type.
    other_credentials: >-
      {{ query('awx.awx.controller_api', 'job_templates/' ~ before.id ~ '/credentials')
      | rejectattr('credential_type', 'in', own_credentials | map(attribute='credential_type')) if before else [] }}
    notifications: "{{ query('awx.awx.controller_api', 'job_templates/' ~ before.id ~ '/notification_templates_error', return_ids=true) if before else [] }}"
  loop: "{{ kaiwudb_awx_job_templates + ([kaiwudb_awx_renewal] if kaiwudb_awx_renewal_credential else []) }}"
  loop_control:
    label: "{{ item.name }}"

- name: Schedules
  awx.awx.schedule:
    name: "{{ item.name }}"
    unified_job_template: "{{ item.template }}"
    organization: "{{ awx_organization }}"
    rrule: "DTSTART;TZID={{ kaiwudb_awx_time_zone }}:20260101T{{ item.at }}00 RRULE:INTERVAL=1;FREQ={{ item.every }}"
    extra_data: "{{ omit if item.name in awx_schedules else item.extra_data | default(omit) }}"
    enabled: "{{ omit if item.name in awx_schedules else item.enabled | default(true) }}"
  loop: "{{ kaiwudb_awx_schedules + ([kaiwudb_awx_renewal.schedule] if kaiwudb_awx_renewal_credential else []) }}"
  loop_control:
    label: "{{ item.name }}"
