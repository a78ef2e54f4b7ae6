# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Role upgrade with time series
  hosts: all
  gather_facts: false
  module_defaults:
    kaiwudb.kubernetes.kaiwudb_sql:
      kubeconfig: "{{ kubeconfig }}"
      name: kw
      namespace: "{{ kaiwudb_namespace }}"
  tasks:
    - name: Go back while there are no time series
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.upgrade
      vars:
        kaiwudb_upgrade_offline: true

    - name: Write a value with the old release
      kaiwudb.kubernetes.kaiwudb_sql:
        query:
          - CREATE TS DATABASE plant
          - CREATE TABLE plant.meters (ts TIMESTAMPTZ NOT NULL, reading INT) TAGS (device INT NOT NULL) PRIMARY TAGS (device)
          - INSERT INTO plant.meters VALUES (now(), 1, 1)

    - name: Upgrade with a snapshot
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.upgrade
      vars:
        kaiwudb_image: "{{ upgrade_image }}"
        kaiwudb_upgrade_snapshot: true

    - name: Write a value with the new release
      kaiwudb.kubernetes.kaiwudb_sql:
        query: INSERT INTO plant.meters VALUES (now(), 2, 1)

    - name: Roll back
      ansible.builtin.include_role:
        name: kaiwudb.kubernetes.upgrade
      vars:
        kaiwudb_confirm: kw
        kaiwudb_backup_location: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/backups"

    - name: Check that the snapshot has returned
      ansible.builtin.assert:
        that: ["'rollback/kw' in kaiwudb_result.steps", kaiwudb_result.cluster.image == kaiwudb_image]

    - name: Read both values
      kaiwudb.kubernetes.kaiwudb_sql:
        query: SELECT reading FROM plant.meters ORDER BY ts
      register: readings
      failed_when: readings.rows | map(attribute='reading') | list != [1, 2]
