# SPDX-License-Identifier: GPL-3.0-or-later
# The cluster has all its nodes and is whole, by the module's word and by Kubernetes' own.
---
- name: Wait until its ranges are whole # after init they are not: for seconds, the product's last one for a minute or two
  kaiwudb.kubernetes.kaiwudb_cluster_info:
    kubeconfig: "{{ kubeconfig }}"
    name: kw
    namespace: "{{ kaiwudb_namespace }}"
  register: info
  until: info.cluster.ranges_whole | default(false, true)
  retries: 180
  delay: 1

- name: All nodes live, as the inventory asks for them
  ansible.builtin.assert:
    that:
      - info.cluster.nodes_live == kaiwudb_replicas | default(3)
      - info.drift == []
    fail_msg: "{{ info.status }}"

- name: Kubernetes has as many pods ready
  ansible.builtin.command:
    argv: "{{ kubectl + ['get', 'statefulset', 'kw', '--output=jsonpath={.spec.replicas} {.status.readyReplicas}'] }}"
  register: statefulset
  changed_when: false
  failed_when: statefulset.stdout.split() != [kaiwudb_replicas | default(3) | string] * 2
