# SPDX-License-Identifier: GPL-3.0-or-later
# Three clusters in two groups, which are environments. --limit and serial work as usual:
#   ansible-playbook -i three-clusters.yml kaiwudb.kubernetes.deploy --limit staging
#   ansible-playbook -i three-clusters.yml kaiwudb.kubernetes.upgrade -e kaiwudb_image=docker.io/kwdb/kwdb:3.2.2 \
#     -e kaiwudb_serial=1 -e kaiwudb_max_fail_percentage=0 --limit production --check --diff
---
all:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    kaiwudb_image: docker.io/kwdb/kwdb:3.2.1
    kaiwudb_security: generated
  children:
    staging:
      hosts:
        orders-staging: {kaiwudb_context: kind-dev, kaiwudb_namespace: orders, kaiwudb_replicas: 3}
    production:
      vars: {kaiwudb_replicas: 5, kaiwudb_storage_size: 500Gi}
      hosts:
        orders-eu: {kaiwudb_context: eu-1, kaiwudb_namespace: orders}
        orders-us: {kaiwudb_context: us-1, kaiwudb_namespace: orders}
