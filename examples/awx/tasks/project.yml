# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Execution environment
  awx.awx.execution_environment:
    name: "KaiwuDB{{ '' if kaiwudb_awx_organization == 'Default' else ' for ' ~ kaiwudb_awx_organization }}" # all organisations share these names
    image: "{{ kaiwudb_awx_image }}"
    credential: "{{ awx_credentials.registry[0].id | default(omit) }}"
  register: awx_image

- name: Project, with the newest commit
  awx.awx.project:
    name: KaiwuDB
    organization: "{{ awx_organization }}"
    scm_type: git
    scm_url: "{{ kaiwudb_awx_project_url }}"
    scm_branch: "{{ kaiwudb_awx_project_branch }}"
    credential: "{{ awx_credentials.project[0].id | default(omit) }}"
    scm_update_on_launch: true
    update_project: true
  register: awx_project # its id is that of the update

- name: Inventory
  awx.awx.inventory:
    name: KaiwuDB clusters
    organization: "{{ awx_organization }}"
    kind: ""
    instance_groups: "{{ [kaiwudb_awx_instance_group] if kaiwudb_awx_instance_group else omit }}"
  register: awx_inventory

- name: Inventory from the project, read again before every job
  awx.awx.inventory_source:
    name: KaiwuDB project
    inventory: "{{ awx_inventory.id }}"
    organization: "{{ awx_organization }}"
    source: scm
    source_project: KaiwuDB
    source_path: "{{ kaiwudb_awx_inventory_file }}"
    execution_environment: "{{ awx_image.id }}"
    update_on_launch: true
    overwrite: true # also deletes hosts that are no longer in the file
    overwrite_vars: true
  register: awx_source

- name: Read the inventory now # noqa: no-handler
  awx.awx.inventory_source_update:
    name: "{{ awx_source.id }}"
    inventory: "{{ awx_inventory.id }}"
    organization: "{{ awx_organization }}"
    wait: true
  when: awx_source is changed or awx_project is changed
