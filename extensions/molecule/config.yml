# SPDX-License-Identifier: GPL-3.0-or-later
# What all scenarios share. Each has the same inventory (one cluster `kw` in a namespace of its own, mol-SCENARIO), the
# lab's kind cluster below it, and the collection as it was installed (`make install`), not the checkout.
---
# The collection is installed from its tarball; Molecule's own copy into the home directory would go stale.
prerun: false
# `default` makes or adopts the Kubernetes cluster, for all.
shared_state: true
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/../inventory.yml
  env:
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/.lab/collections
    ANSIBLE_FORCE_COLOR: "false"
    ANSIBLE_NOCOLOR: "true"
    PATH: ${PATH}:${MOLECULE_PROJECT_DIRECTORY}/.lab/bin # for kubectl
    PROJECT: ${MOLECULE_PROJECT_DIRECTORY}
    SCENARIO: ${MOLECULE_SCENARIO_NAME}
  playbooks:
    cleanup: ${MOLECULE_SCENARIO_DIRECTORY}/../shared/cleanup.yml
scenario:
  test_sequence:
    - cleanup
    - create
    - prepare
    - converge
    - idempotence
    - verify
    - cleanup
verifier:
  name: ansible
