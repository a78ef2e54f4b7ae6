# SPDX-License-Identifier: GPL-3.0-or-later
# Changes clusters to the state that the inventory describes, in waves (kaiwudb_waves). The next wave begins only when every cluster of this one is
# complete and stays healthy, and your own checks between the waves succeed.
---
- name: Check all KaiwuDB clusters before the first wave
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ query('kaiwudb.kubernetes.waves') and ['100%'] }}" # whatever is wrong with the waves is said first
  max_fail_percentage: "{{ kaiwudb_max_fail_percentage | default(0, true) }}"
  vars_files: [vars/controller.yml]
  vars:
    __kaiwudb_playbook: rollout
    __kaiwudb_looks: >-
      {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars) | map(attribute='kaiwudb_health', default={}))) }}
    __kaiwudb_obstacles: "{{ __kaiwudb_looks | kaiwudb.kubernetes.obstacles(ansible_limit | default('')) }}"
  tasks:
    - name: Check the cluster
      ansible.builtin.import_tasks: tasks/look.yml

    - name: Note the inventory's waves for the table, if an empty answer hides them
      ansible.builtin.set_fact:
        __kaiwudb_waves: "{{ query('kaiwudb.kubernetes.waves', ignore_check_mode=true) }}"
      run_once: true
      when: kaiwudb_waves is defined and kaiwudb_waves | default('', true) | trim == ''

    - name: Leave out clusters with problems
      ansible.builtin.include_tasks: tasks/left_out.yml
      when: not ansible_check_mode and inventory_hostname in __kaiwudb_obstacles.hosts # in check mode, the waves show them

    - name: Say which clusters are stopped
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ __kaiwudb_obstacles.stopped_lines }}"
      run_once: true
      when: __kaiwudb_obstacles.stopped != []

    - name: Leave out stopped clusters
      ansible.builtin.group_by:
        key: kaiwudb_left_out
      changed_when: false
      when: inventory_hostname in __kaiwudb_obstacles.stopped

- name: Roll out to KaiwuDB clusters in waves
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) + (['!kaiwudb_left_out'] if groups.kaiwudb_left_out is defined else []) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ query('kaiwudb.kubernetes.waves') }}"
  max_fail_percentage: 0
  vars_files: [vars/controller.yml]
  vars:
    __kaiwudb_playbook: rollout
    __kaiwudb_failures: "{{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='__kaiwudb_failure', default='') }}"
    __kaiwudb_rollout: "{{ __kaiwudb_results | kaiwudb.kubernetes.rollout(__kaiwudb_failures, __kaiwudb_waves | default(kaiwudb_waves | default(''))) }}"
    __kaiwudb_frozen: "{{ kaiwudb_freeze | default('') | kaiwudb.kubernetes.frozen }}"
  tasks:
    - name: Wave
      block:
        - name: Create or change the cluster
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.cluster
            rolespec_validate: false # the module checks every option itself, without another task for each cluster
          vars:
            __kaiwudb_operations: >-
              {{ kaiwudb_operations | default(['create', 'initialize', 'reconfigure', 'scale_out', 'scale_in', 'upgrade'], true) }}
          when: ansible_check_mode or __kaiwudb_frozen == '' # asked of each cluster as its turn comes: a wave may take hours

        - name: Check that the run is complete
          kaiwudb.kubernetes.kaiwudb_show:
            failure: >-
              {{ 'kaiwudb_freeze allows no change before ' ~ __kaiwudb_frozen ~ '. Run again then.' if kaiwudb_result is skipped
              else 'The time of kaiwudb_max_runtime is over. Run again to continue.' if kaiwudb_result.in_progress else '' }}

        - name: Check before the next wave
          when: not ansible_check_mode and __kaiwudb_rollout.stopped == []
          block:
            - name: Check that the cluster stays healthy
              ansible.builtin.import_tasks: tasks/watch.yml

            - name: Ask Prometheus
              ansible.builtin.uri:
                url: "{{ kaiwudb_prometheus_url | regex_replace('/+$', '') }}/api/v1/query"
                method: POST
                body_format: form-urlencoded
                body:
                  query: "{{ kaiwudb_wave_query }}"
              register: kaiwudb_answer
              when: kaiwudb_wave_query | default('', true) != ''

            - name: Check the answer
              kaiwudb.kubernetes.kaiwudb_show:
                failure: "{{ 'kaiwudb_wave_query: ' ~ __kaiwudb_objection if __kaiwudb_objection else '' }}"
              vars:
                __kaiwudb_objection: "{{ kaiwudb_answer.json | kaiwudb.kubernetes.objection }}"
              when: kaiwudb_wave_query | default('', true) != ''

            - name: Run the user's own tasks
              ansible.builtin.include_tasks: "{{ kaiwudb_wave_tasks | realpath }}"
              when: kaiwudb_wave_tasks | default('', true) != ''
      rescue:
        - name: Note why the rollout stops
          ansible.builtin.set_fact:
            __kaiwudb_failure: "{{ (ansible_failed_result | default({})).msg | default('stopped with its wave', true) }}"

    - name: Keep the results
      ansible.builtin.import_tasks: tasks/artifacts.yml
      vars:
        __kaiwudb_failed_hosts: >-
          {{ (groups.kaiwudb_left_out | default([]) + ansible_play_hosts_all) | map('extract', hostvars)
          | selectattr('__kaiwudb_failure', 'defined') | map(attribute='inventory_hostname') }}

    - name: Show the results
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ __kaiwudb_rollout.lines + (['left out: ' ~ groups.kaiwudb_left_out | join(', ')] if groups.kaiwudb_left_out is defined else []) }}"
      run_once: true
      when: __kaiwudb_rollout.over

    - name: Stop if a cluster failed
      kaiwudb.kubernetes.kaiwudb_show:
        failure: "{{ 'The rollout stops here, for the reason above.' if __kaiwudb_failure is defined else '' }}"
