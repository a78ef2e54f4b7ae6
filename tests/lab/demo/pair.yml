# SPDX-License-Identifier: GPL-3.0-or-later
# The inventory of `make pair`.
---
all:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  hosts:
    bini:
      kaiwudb_kubeconfig: "{{ inventory_dir }}/../../../.lab/kubeconfig"
      kaiwudb_namespace: kaiwudb-demo
      kaiwudb_image: "{{ lookup('ansible.builtin.env', 'KAIWUDB_IMAGE') }}"
      kaiwudb_security: insecure
      kaiwudb_storage_size: 1Gi
      kaiwudb_resources: {}
      kaiwudb_local_path: /var/lib/kaiwudb/demo
