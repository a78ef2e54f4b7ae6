# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create the account
  kaiwudb.kubernetes.kaiwudb_account:
    namespace: "{{ kaiwudb_namespace | default('') }}"
    account: "{{ kaiwudb_account | default(omit, true) }}"
    cluster_wide: "{{ omit if kaiwudb_account_cluster_wide | default('') in ['', none] else kaiwudb_account_cluster_wide }}"
    login_secrets: "{{ __kaiwudb_login_secrets }}"
    dest: "{{ kaiwudb_account_kubeconfig | default(omit, true) }}"
    lasting: "{{ omit if kaiwudb_account_lasting | default('') in ['', none] else kaiwudb_account_lasting }}"
    hours: "{{ kaiwudb_account_hours | default(omit, true) }}"
    renew_after: "{{ kaiwudb_account_renew_after | default(omit, true) }}"
    state: "{{ kaiwudb_account_state | default('present', true) }}"
  vars:
    __kaiwudb_reads: [connection]
    # Only these names are read, so that an administrator needs no vault with the users' passwords.
    __kaiwudb_users: "{{ kaiwudb_users | from_yaml if kaiwudb_users | default([]) is string else kaiwudb_users | default([]) }}"
    __kaiwudb_login_secrets: "{{ __kaiwudb_users | default([], true) | map(attribute='secret', default='') | select | list }}"
  register: kaiwudb_result
