# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Look for the credential of the kubeconfig
  ansible.builtin.set_fact:
    awx_needs_kubeconfig: >-
      {{ kaiwudb_awx_replace_kubeconfig | bool
      or query('awx.awx.controller_api', 'credentials', query_params={'name': 'KaiwuDB kubeconfig', 'organization': awx_organization}) == [] }}

- name: Look whether the kubeconfig was given
  ansible.builtin.assert:
    that: not awx_needs_kubeconfig | bool or kaiwudb_awx_kubeconfig_file != ''
    fail_msg: Say kaiwudb_awx_kubeconfig_file, a kubeconfig with a context for each Kubernetes cluster
    quiet: true

- name: Credential type
  awx.awx.credential_type:
    name: KaiwuDB kubeconfig
    kind: cloud
    inputs:
      fields:
        - {id: kubeconfig, type: string, label: kubeconfig, secret: true, multiline: true}
      required: [kubeconfig]
    injectors:
      file: {template.kubeconfig: !unsafe "{{ kubeconfig }}"}
      env: {K8S_AUTH_KUBECONFIG: !unsafe "{{ tower.filename.kubeconfig }}"}

- name: Credential of the kubeconfig
  awx.awx.credential:
    name: KaiwuDB kubeconfig
    organization: "{{ awx_organization }}"
    credential_type: KaiwuDB kubeconfig
    inputs:
      kubeconfig: "{{ lookup('ansible.builtin.file', kaiwudb_awx_kubeconfig_file) }}"
  when: awx_needs_kubeconfig | bool

- name: Credential of the bucket for backups and reports
  awx.awx.credential:
    name: "{{ kaiwudb_awx_bucket_credential }}"
    organization: "{{ awx_organization }}"
    credential_type: Amazon Web Services # for any S3-compatible store
    inputs:
      username: "{{ lookup('ansible.builtin.env', 'AWS_ACCESS_KEY_ID') }}"
      password: "{{ lookup('ansible.builtin.env', 'AWS_SECRET_ACCESS_KEY') }}"
    update_secrets: "{{ kaiwudb_awx_replace_bucket_keys }}"
  when: kaiwudb_awx_bucket_credential != '' and lookup('ansible.builtin.env', 'AWS_ACCESS_KEY_ID') != ''

- name: Find the credentials, first in the organisation
  ansible.builtin.set_fact:
    awx_credentials: "{{ awx_credentials | default({}) | combine({item.key: (found | selectattr('organization', 'eq', awx_organization | int) + found)[:1]}) }}"
  vars:
    found: "{{ query('awx.awx.controller_api', 'credentials', query_params={'name': item.value}) if item.value else [] }}"
  loop: "{{ awx_credential_names | dict2items }}"

- name: Look whether they exist
  ansible.builtin.assert:
    that: missing == []
    fail_msg: >-
      AWX has no credential {{ missing | join(', ') }}. Create it there; for that of the bucket, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY here
    quiet: true
  vars:
    missing: "{{ awx_credentials | dict2items | rejectattr('value') | map(attribute='key') | map('extract', awx_credential_names) | select }}"
