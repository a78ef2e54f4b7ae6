# SPDX-License-Identifier: GPL-3.0-or-later
# Creates everything that jobs need in AWX, from the project to the schedules. A second run changes nothing. See docs/en/awx.md.
#   ansible-playbook configure.yml -e kaiwudb_awx_project_url=… -e kaiwudb_awx_image=… -e kaiwudb_awx_kubeconfig_file=…
# It needs the collection awx.awx. In the environment: CONTROLLER_HOST and CONTROLLER_OAUTH_TOKEN; for backups AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
# Objects are found by id or within the organisation, because other organisations may use the same names.
---
- name: KaiwuDB in AWX
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [job-templates.yml]
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_pipelining: true
    kaiwudb_awx_organization: Default
    kaiwudb_awx_create_organization: false
    kaiwudb_awx_galaxy_credentials: [Ansible Galaxy] # for a new organisation; only other collections in the project need it
    kaiwudb_awx_project_branch: ""
    kaiwudb_awx_inventory_file: inventory.yml # in the project
    kaiwudb_awx_kubeconfig_file: ""
    kaiwudb_awx_replace_kubeconfig: false # true replaces it. AWX shows no secrets, so a run cannot compare them
    kaiwudb_awx_bucket_credential: KaiwuDB bucket # created from the keys in the environment; or the name of an existing one; or "" for none
    kaiwudb_awx_replace_bucket_keys: false
    kaiwudb_awx_time_zone: UTC # of the schedules, such as Asia/Shanghai
    # Names of what exists in AWX:
    kaiwudb_awx_project_credential: "" # for a private repository
    kaiwudb_awx_registry_credential: "" # for a private image
    kaiwudb_awx_vault_credential: "" # for !vault values in the inventory
    kaiwudb_awx_renewal_credential: "" # may change the credential of the kubeconfig
    kaiwudb_awx_instance_group: "" # or container group, in which the jobs run
    kaiwudb_awx_notification: "" # tells of failed jobs and waiting approvals
    # Names of teams, which are created if they are missing:
    kaiwudb_awx_operators: ""
    kaiwudb_awx_approvers: ""

    awx_credential_names:
      kubeconfig: KaiwuDB kubeconfig
      bucket: "{{ kaiwudb_awx_bucket_credential }}"
      project: "{{ kaiwudb_awx_project_credential }}"
      registry: "{{ kaiwudb_awx_registry_credential }}"
      vault: "{{ kaiwudb_awx_vault_credential }}"
      renewal: "{{ kaiwudb_awx_renewal_credential }}"
  tasks:
    - name: Look whether everything was said
      ansible.builtin.assert:
        that:
          - kaiwudb_awx_project_url | default('') != ''
          - kaiwudb_awx_image | default('') != ''
        fail_msg: >-
          Say kaiwudb_awx_project_url, a git repository with what is in examples/awx/project, and kaiwudb_awx_image, the execution environment's image
        quiet: true

    - name: Organisation
      awx.awx.organization:
        name: "{{ kaiwudb_awx_organization }}"
        galaxy_credentials: "{{ kaiwudb_awx_galaxy_credentials }}"
      when: kaiwudb_awx_create_organization | bool

    - name: Find the organisation
      ansible.builtin.set_fact:
        awx_organization: >-
          {{ lookup('awx.awx.controller_api', 'organizations', query_params={'name': kaiwudb_awx_organization}, expect_one=true, return_ids=true) }}

    - name: Find the notification
      ansible.builtin.set_fact:
        awx_notification: >-
          {{ query('awx.awx.controller_api', 'notification_templates', expect_one=true, return_ids=true,
          query_params={'name': kaiwudb_awx_notification, 'organization': awx_organization}) if kaiwudb_awx_notification else [] }}

    - name: Credentials
      ansible.builtin.import_tasks: tasks/credentials.yml

    - name: Image, project and inventory
      ansible.builtin.import_tasks: tasks/project.yml

    - name: Job templates and schedules
      ansible.builtin.import_tasks: tasks/templates.yml

    - name: Workflows
      ansible.builtin.include_tasks: tasks/workflow.yml
      loop: "{{ kaiwudb_awx_workflows }}"
      loop_control:
        loop_var: workflow
        label: "{{ workflow.name }}"

    - name: Teams
      ansible.builtin.import_tasks: tasks/teams.yml
