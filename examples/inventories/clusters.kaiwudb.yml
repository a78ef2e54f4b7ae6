# SPDX-License-Identifier: GPL-3.0-or-later
# All clusters of the contexts prod-*. See also `ansible-doc -t inventory kaiwudb.kubernetes.clusters`.
#   ansible-inventory -i clusters.kaiwudb.yml --graph
#   ansible-playbook -i clusters.kaiwudb.yml kaiwudb.kubernetes.status --limit busy
#   ansible-playbook -i clusters.kaiwudb.yml kaiwudb.kubernetes.upgrade -e kaiwudb_image=docker.io/kwdb/kwdb:3.2.2 --limit 'version_3_2_1:!busy' --check --diff
---
plugin: kaiwudb.kubernetes.clusters
contexts: ["prod-*"]
timeout: 3 # seconds to wait for each context
groups:
  busy: kaiwudb_live.operation is not none
  certificates_end: (kaiwudb_live.certificate_days or 999) < 30
keyed_groups:
  - {key: kaiwudb_live.security, prefix: security}

# Keeps the answers for a minute. `--flush-cache` asks again at once.
cache: true
cache_plugin: ansible.builtin.jsonfile
cache_connection: ~/.cache/kaiwudb-inventory
cache_timeout: 60
