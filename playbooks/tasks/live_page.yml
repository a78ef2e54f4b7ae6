# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the clusters on a web page
  kaiwudb.kubernetes.kaiwudb_live_page:
    clusters: >-
      {%- set found = [] -%} {%- for host in ansible_play_hosts -%} {%- set its = hostvars[host] -%} {%- set way = {} -%} {%- for name in
      ['api_key', 'ca_cert', 'client_cert', 'client_key', 'context', 'expect_server', 'host', 'in_cluster', 'kubeconfig', 'proxy',
      'validate_certs'] if its['kaiwudb_' ~ name] | default('') not in ['', none] -%} {%- set _ = way.update({name: its['kaiwudb_' ~ name]}) -%}
      {%- endfor -%} {%- set _ = found.append({'inventory_host': host, 'name': its.kaiwudb_name | default(host, true), 'namespace':
      its.kaiwudb_namespace | default(''), 'max_silence': its.kaiwudb_max_silence | default(''), 'connection': way, 'page': its.kaiwudb_ui |
      default('', true) == '' and its.kaiwudb_ui_node_port | default('', true) == '' and its.kaiwudb_ui_forward_seconds | default('') | string is
      not search('[1-9]')}) -%} {%- endfor -%} {{ found }}
    port: >-
      {{ kaiwudb_ui_port | default('') or ansible_play_hosts | map('extract', hostvars) | map(attribute='kaiwudb_ui_port', default='')
      | select | first | default(omit) }}
    seconds: >-
      {{ kaiwudb_ui_seconds | default('') or ansible_play_hosts | map('extract', hostvars) | map(attribute='kaiwudb_ui_seconds', default='')
      | select | first | default(omit) }}
    dest: >-
      {{ [lookup('ansible.builtin.env', 'PWD') | default('.', true), kaiwudb_report_dest | default('', true) | trim | expandvars | expanduser] |
      path_join }}
  register: kaiwudb_page
