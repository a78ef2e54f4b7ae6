# SPDX-License-Identifier: GPL-3.0-or-later
# Prepares the disks of Kubernetes nodes over SSH, before the volumes are created. The Kubernetes nodes are the group kaiwudb_kubernetes_nodes.
# All other hosts are clusters. Those with kaiwudb_local_pv_prepare=ssh say which directories their volumes need.
---
- name: Find the directories that the volumes need
  hosts: >-
    {{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts) if kaiwudb_hosts | default('')
       else 'all:!' ~ (kaiwudb_nodes | default('kaiwudb_kubernetes_nodes', true)) }}
  connection: local
  gather_facts: false
  strategy: linear
  any_errors_fatal: true # half of the directories would look like all of them
  vars_files: [vars/controller.yml]
  vars:
    __kaiwudb_playbook: prepare_nodes
  tasks:
    - name: Plan the volumes
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.local_pv
        apply:
          check_mode: true
      vars:
        kaiwudb_local_pv_state: present
      when: kaiwudb_local_pv_prepare | default('', true) | trim == 'ssh'

- name: Prepare Kubernetes nodes
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_nodes) if kaiwudb_nodes | default('') else 'kaiwudb_kubernetes_nodes' }}"
  gather_facts: false
  strategy: linear
  become: true
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/batches.yml]
  vars:
    __kaiwudb_playbook: prepare_nodes
    # Never the local connection that clusters of the same inventory have: it would prepare the disks of the machine that runs Ansible.
    ansible_connection: "{{ kaiwudb_nodes_connection | default('ssh', true) }}"
    ansible_python_interpreter: "{{ kaiwudb_nodes_python | default('auto_silent', true) }}"
    # Of all clusters' new volumes those on this node, as far as they lie directly below the directory that is prepared.
    kaiwudb_new_volumes: "{{ hostvars.values() | map(attribute='kaiwudb_result.plan.new_volumes', default=[]) | flatten }}"
    kaiwudb_new_volumes_here: "{{ kaiwudb_new_volumes | selectattr('node', '==', kaiwudb_kubernetes_node | default(inventory_hostname, true)) }}"
    kaiwudb_directly_below: "{{ kaiwudb_local_path | default('/var/lib/kaiwudb', true) | trim | regex_replace('/+$', '') | regex_escape }}/[^/]+$"
    kaiwudb_local_new_directories: >-
      {{ kaiwudb_new_volumes_here | map(attribute='directory') | select('match', kaiwudb_directly_below) | map('basename') | unique }}
    # Beside what the inventory asks for, volumes that are there and have no store yet, though perhaps its beginnings: nobody looks into them.
    kaiwudb_waiting: "{{ hostvars.values() | map(attribute='kaiwudb_result.plan.waiting_volumes', default=[]) | flatten }}"
    kaiwudb_waiting_here: "{{ kaiwudb_waiting | selectattr('node', '==', kaiwudb_kubernetes_node | default(inventory_hostname, true)) }}"
    kaiwudb_asked_directories: "{{ hostvars[inventory_hostname].kaiwudb_local_directories | default([], true) }}"
    kaiwudb_local_directories: >-
      {{ (kaiwudb_asked_directories.split(',') if kaiwudb_asked_directories is string else kaiwudb_asked_directories)
         + (kaiwudb_waiting_here | map(attribute='directory') | select('match', kaiwudb_directly_below) | map('basename') | unique) }}
  tasks:
    - name: Prepare the disk
      ansible.builtin.import_role:
        name: kaiwudb.kubernetes.prepare_node
