# SPDX-License-Identifier: GPL-3.0-or-later
# Replaces the tokens of the jobs' account, also in the AWX credential that all jobs use. If it is killed, run it again.
---
- import_playbook: kaiwudb.kubernetes.account
  vars:
    kaiwudb_account_state: renewed
    kaiwudb_account_kubeconfig: "{{ lookup('ansible.builtin.env', 'K8S_AUTH_KUBECONFIG') }}" # this job's own copy

- name: Tell AWX
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    renewed: "{{ groups['all'] | map('extract', hostvars) | map(attribute='kaiwudb_result.changed', default=false) | select }}"
    address: "{{ lookup('ansible.builtin.env', 'CONTROLLER_HOST') | regex_replace('^(?!https?://)', 'https://') | regex_replace('/+$', '') }}"
  tasks:
    - name: Put the new tokens into the credential, or try whether that would be allowed
      ansible.builtin.uri:
        url: "{{ address }}{{ awx_credential }}" # configure.yml says which
        method: PATCH
        headers:
          Authorization: "Bearer {{ lookup('ansible.builtin.env', 'CONTROLLER_OAUTH_TOKEN') }}"
        validate_certs: "{{ lookup('ansible.builtin.env', 'CONTROLLER_VERIFY_SSL') | default(true, true) }}"
        body_format: json
        body: "{{ {'inputs': {'kubeconfig': lookup('ansible.builtin.file', lookup('ansible.builtin.env', 'K8S_AUTH_KUBECONFIG'))}} if renewed else {} }}"
      register: kaiwudb_answer
      failed_when: false # judged below, where nothing is hidden
      no_log: true

    - name: See that AWX took them
      ansible.builtin.assert:
        that: kaiwudb_answer is skipped or kaiwudb_answer.status | default(-1) == 200
        fail_msg: >-
          {{ address }} answered {{ kaiwudb_answer.status if kaiwudb_answer.status | default(-1) > 0 else 'nothing' }}: is that the address of AWX, and may
          the user of this job's token change the credential "KaiwuDB kubeconfig"? The tokens that it has stay valid until the next renewal.
        success_msg: "{{ 'all jobs have the new tokens from now on' if renewed else 'no token was old enough' }}"
