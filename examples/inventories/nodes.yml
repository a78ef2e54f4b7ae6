# SPDX-License-Identifier: GPL-3.0-or-later
# The Kubernetes nodes behind one-cluster.yml, reached over SSH, for clusters that say kaiwudb_local_pv_prepare: ssh:
#   ansible-playbook -i one-cluster.yml -i nodes.yml kaiwudb.kubernetes.prepare_nodes --check --diff
#   ansible-playbook -i one-cluster.yml -i nodes.yml kaiwudb.kubernetes.prepare_nodes
#   ansible-playbook -i one-cluster.yml kaiwudb.kubernetes.deploy
# No other playbook takes the hosts of this group for clusters.
---
kaiwudb_kubernetes_nodes:
  vars:
    ansible_user: admin # may become root
    kaiwudb_local_path: /data/kaiwudb
    kaiwudb_local_fstype: ext4
    kaiwudb_local_mount_options: [noatime, data=journal] # needs Linux 5.10, see docs/en/durability.md
    kaiwudb_local_min_free: 500Gi
    kaiwudb_local_clock: fail
  hosts:
    # Names of the Kubernetes nodes; where they differ, kaiwudb_kubernetes_node says the other one. A device below by-id stays the same disk.
    w1: {ansible_host: 10.0.0.11, kaiwudb_local_device: /dev/disk/by-id/nvme-eui.0025388b71b0a1c1}
    w2: {ansible_host: 10.0.0.12, kaiwudb_local_device: /dev/disk/by-id/nvme-eui.0025388b71b0a1c2}
    w3: {ansible_host: 10.0.0.13, kaiwudb_local_device: /dev/disk/by-id/nvme-eui.0025388b71b0a1c3}
    w4: {ansible_host: 10.0.0.14, kaiwudb_kubernetes_node: w4.example.com} # no disk of its own: /data/kaiwudb lies on what is there
