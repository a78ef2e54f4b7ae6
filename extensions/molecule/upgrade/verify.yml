# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: The new release has the rows
  hosts: all
  gather_facts: false
  tasks:
    - name: Check the nodes
      ansible.builtin.include_tasks: ../shared/tasks/healthy.yml
      vars:
        kaiwudb_image: "{{ upgrade_image }}"

    - name: Read the images of the pods
      ansible.builtin.command:
        argv: "{{ kubectl + ['get', 'pods', '--selector=app.kubernetes.io/component=database', '--output=jsonpath={..spec.containers[0].image}'] }}"
      register: images
      changed_when: false
      failed_when: images.stdout.split() != [upgrade_image] * 3

    - name: Read the rows
      ansible.builtin.include_tasks: ../shared/tasks/read_rows.yml
