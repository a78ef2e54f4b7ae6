# SPDX-License-Identifier: GPL-3.0-or-later
---
all:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    # Where this runs.
    project: "{{ lookup('ansible.builtin.env', 'PROJECT') }}"
    scenario: "{{ lookup('ansible.builtin.env', 'SCENARIO') }}"
    kubeconfig: "{{ lookup('ansible.builtin.env', 'KUBECONFIG') | default(project ~ '/.lab/kubeconfig', true) }}"
    # What every scenario says about its cluster; a scenario adds its own in its playbooks.
    kaiwudb_kubeconfig: "{{ kubeconfig }}"
    kaiwudb_namespace: "mol-{{ scenario | replace('_', '-') }}"
    kaiwudb_create_namespace: true
    # The stand-in for the database, or the product: KAIWUDB_IMAGE=kwdb/kwdb:3.2.1 KAIWUDB_UPGRADE_IMAGE=kwdb/kwdb:3.2.2.
    kaiwudb_image: "{{ lookup('ansible.builtin.env', 'KAIWUDB_IMAGE') | default('kwdb-standin:3.2.1', true) }}"
    upgrade_image: "{{ lookup('ansible.builtin.env', 'KAIWUDB_UPGRADE_IMAGE') | default('kwdb-standin:3.2.2', true) }}"
    kaiwudb_security: generated
    kaiwudb_storage_size: 1Gi
    kaiwudb_resources: {} # all Kubernetes nodes share one machine, and each counts the whole of it as its own
    kaiwudb_local_path: "/var/lib/kaiwudb/mol-{{ scenario | replace('_', '-') }}"
    kubectl: [kubectl, "--kubeconfig={{ kubeconfig }}", "--namespace={{ kaiwudb_namespace }}"]
  hosts:
    kw:
