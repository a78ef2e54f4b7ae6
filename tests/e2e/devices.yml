# SPDX-License-Identifier: GPL-3.0-or-later
# The cluster of tests/e2e/test_devices.py, as docs/en/devices.md describes it.
---
kaiwudb:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  hosts:
    plant:
      kaiwudb_namespace: kaiwudb-devices
      kaiwudb_create_namespace: true
      kaiwudb_image: "{{ lookup('ansible.builtin.env', 'KAIWUDB_IMAGE') }}"
      kaiwudb_security: generated
      kaiwudb_storage: local
      kaiwudb_storage_size: 5Gi
      kaiwudb_local_path: /var/lib/kaiwudb/devices
      kaiwudb_resources: {} # all nodes of kind share one machine
      kaiwudb_cache: 512MiB
      kaiwudb_max_sql_memory: 512MiB
      kaiwudb_outside: nodeport
      kaiwudb_outside_hosts: ["{{ lookup('ansible.builtin.env', 'KAIWUDB_LAB_ADDRESS') }}"]
      kaiwudb_databases:
        - {name: plant, engine: time_series, retentions: 1y}
      kaiwudb_users:
        - {name: writer, secret: plant-writer, database: plant}
        - {name: grafana, secret: plant-grafana, database: plant}
      kaiwudb_grants:
        - {roles: writer, database: plant, privs: INSERT}
        - {roles: grafana, database: plant, privs: SELECT}
