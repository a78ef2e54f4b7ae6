# SPDX-License-Identifier: GPL-3.0-or-later
# The first steps, role by role: volumes, StatefulSet, and three pods that run and are not ready.
---
- name: Volumes and StatefulSet
  hosts: all
  gather_facts: false
  vars_files: [vars/main.yml]
  tasks:
    - name: Volumes
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.local_pv

    - name: StatefulSet
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.statefulset

    - name: The pods
      ansible.builtin.command:
        argv: "{{ kubectl + ['get', 'pods', '--selector=app.kubernetes.io/instance=kw', '--output=json'] }}"
      register: pods
      changed_when: false

    - name: Three run, none is ready, and initialising comes next
      ansible.builtin.assert:
        that:
          - found | map(attribute='status.phase') | list == ['Running'] * 3
          - found | map(attribute='status.containerStatuses.0.ready') | list == [false] * 3
          - kaiwudb_result.remaining == ['initialize']
        fail_msg: "{{ kaiwudb_result | to_json(ensure_ascii=false) }}"
        quiet: true
      vars:
        found: "{{ (pods.stdout | from_json)['items'] }}"
