# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: A Kubernetes cluster with the database's images
  hosts: all
  gather_facts: false
  tasks:
    - name: Ask the cluster
      ansible.builtin.command:
        argv: "{{ kubectl + ['get', 'nodes', '--output=name', '--request-timeout=10s'] }}"
      register: found
      changed_when: false
      failed_when: false

    - name: Make the cluster and its images
      ansible.builtin.command:
        argv: [make, -C, "{{ project }}", lab-up, lab-images]
      when: found.rc != 0
      changed_when: true

    - name: Install the collection from its tarball
      ansible.builtin.command:
        argv: [make, -C, "{{ project }}", install]
      changed_when: true
