# SPDX-License-Identifier: GPL-3.0-or-later
# Creates an account for Ansible in each cluster's namespace, with the rights that the other playbooks need. Run it with an administrator's kubeconfig.
---
- name: Create an account for Ansible
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: account
  tasks:
    - name: Create the account
      ansible.builtin.import_tasks: tasks/account.yml

    - name: Show the result
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ [kaiwudb_result.msg] }}"
        msg: "{{ kaiwudb_result.msg }}"
