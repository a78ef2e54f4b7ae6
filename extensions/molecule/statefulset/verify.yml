# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: The pods only wait for their initialisation
  hosts: all
  gather_facts: false
  tasks:
    - name: List the pods
      ansible.builtin.command:
        argv: "{{ kubectl + ['get', 'pods', '--selector=app.kubernetes.io/component=database', '--output=json'] }}"
      register: listed
      changed_when: false

    - name: Three run, and none is ready
      ansible.builtin.assert:
        that:
          - statuses | map(attribute='phase') | list == ['Running'] * 3
          - statuses | map(attribute='containerStatuses.0.ready') | list == [false] * 3
        quiet: true
      vars:
        statuses: "{{ (listed.stdout | from_json)['items'] | map(attribute='status') }}"

    - name: Complete the cluster
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.cluster

    - name: It began with the initialisation, and found all objects in place
      ansible.builtin.assert:
        that:
          - kaiwudb_result.steps | first == 'initialize'
          - kaiwudb_result.steps | select('match', '(create|repair|volume|reconfigure)/') | list == []
        fail_msg: "{{ kaiwudb_result.steps }}"
        quiet: true

    - name: Write rows
      ansible.builtin.include_tasks: ../shared/tasks/write_rows.yml

    - name: Read them
      ansible.builtin.include_tasks: ../shared/tasks/read_rows.yml
