# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: A cluster keeps its rows on these volumes
  hosts: all
  gather_facts: false
  tasks:
    - name: List the volumes
      ansible.builtin.command:
        argv: "{{ kubectl + ['get', 'persistentvolumes', '--selector=kaiwudb.kubernetes/namespace=' ~ kaiwudb_namespace, '--output=json'] }}"
      register: listed
      changed_when: false

    - name: Each is reserved for one pod, on a Kubernetes node of its own
      ansible.builtin.assert:
        that:
          - specs | map(attribute='claimRef.name') | list == ['datadir-kw-0', 'datadir-kw-1', 'datadir-kw-2']
          - specs | map(attribute='nodeAffinity') | unique | length == 3
        quiet: true
      vars:
        specs: "{{ (listed.stdout | from_json)['items'] | map(attribute='spec') }}"

    - name: Deploy a cluster
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.cluster

    - name: It has created no volume
      ansible.builtin.assert:
        that: kaiwudb_result.steps | select('match', 'volume/') | list == []
        quiet: true

    - name: Write rows
      ansible.builtin.include_tasks: ../shared/tasks/write_rows.yml

    - name: Read them
      ansible.builtin.include_tasks: ../shared/tasks/read_rows.yml
