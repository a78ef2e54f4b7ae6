#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)
"""One Kubernetes node's disk, made ready for local volumes."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_host_storage
short_description: Prepare a Kubernetes node's disk for the local volumes of KaiwuDB clusters
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Runs on the Kubernetes node itself, over SSH and as root, before the volumes are created. Use it with V(ssh) for the option C(local_pv_prepare) of
    M(kaiwudb.kubernetes.kaiwudb_cluster).
  - Creates the directory for the volumes. If you name a block device, it also creates a filesystem there and a line in C(/etc/fstab) by UUID with C(nofail),
    and mounts it.
  - Nothing is ever erased. A device that has any signature (filesystem, partition table, LVM, RAID, swap …), a mount, a swap or another
    user is refused, unless it holds the very filesystem that C(/etc/fstab) mounts at O(path). There is no way to force it.
  - The next run continues a killed one. The UUID is noted in C(/etc/fstab), as a comment, before the filesystem is created.
extends_documentation_fragment:
  - kaiwudb.kubernetes.attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
  idempotent:
    support: full
requirements:
  - Python 3.10 or later, C(lsblk), C(blkid), C(wipefs), C(findmnt), C(findfs) and C(mount) of util-linux, C(mkfs.ext4) or C(mkfs.xfs) on the node
  - root
options:
  path:
    description:
      - Directory in which each volume gets its own directory; the C(local_path) of the clusters.
      - With O(device) its mount point. It must then be empty, because a mount would cover its content.
      - It is refused while a disk that C(/etc/fstab) mounts there, or above it, is not mounted. Lines with C(noauto) above it do not count.
    type: str
    default: /var/lib/kaiwudb
  device:
    description:
      - Block device for O(path), best by its permanent name below C(/dev/disk/by-id).
      - By default O(path) is a directory on the filesystem that is already there.
    type: str
  fstype:
    description:
      - Filesystem for O(device). The default V(ext4) is what the database's guide recommends.
      - The durability V(journal) needs V(ext4) with the mount option C(data=journal), on Linux 5.10 or later.
        The reflinks of V(xfs) make the snapshot of an upgrade cheap.
      - An existing filesystem is never replaced. If it is another one, the run refuses.
      - Without O(device), the filesystem that O(path) must be on.
    type: str
    choices: [ext4, xfs]
  mount_options:
    description:
      - Options of the mount. C(nofail) is always added, so that a node whose disk is missing still starts.
      - By default an existing line in C(/etc/fstab) keeps its options, and a new line gets C(noatime).
      - Changed options take effect at the next mount. Without O(device), they are only compared with those in force.
    type: list
    elements: str
  owner:
    description:
      - Owner of O(path) and O(directories), a name or a number. By default existing directories keep their owner, and new ones belong to root.
    type: str
  group:
    description:
      - Group of O(path) and O(directories), a name or a number.
    type: str
  mode:
    description:
      - Permission bits of O(path) and O(directories), four octal digits in quotes, such as V('0750').
      - By default existing directories keep their mode, and new ones get C(0755).
    type: str
  min_free:
    description:
      - Minimum free space, a Kubernetes quantity such as V(500Gi).
      - With less, the run refuses to create something new. Later, when the databases' own data fills the disk, it only warns.
    type: str
  directories:
    description:
      - Names of directories in O(path), one for each volume. The content of existing ones is not checked.
    type: list
    elements: str
    default: []
  new_directories:
    description:
      - Names of directories for volumes that do not exist yet. A directory with content is refused, because its data would get into another cluster.
      - The playbook C(prepare_nodes) takes these names from the plan of M(kaiwudb.kubernetes.kaiwudb_local_volume) (C(new_volumes)). For volumes that
        exist and wait for their directory (C(waiting_volumes)) it uses O(directories).
    type: list
    elements: str
    default: []
  transparent_hugepages:
    description:
      - What to do if the node's setting for transparent huge pages is C(always).
    type: str
    choices: [warn, fail, ignore]
    default: warn
  clock:
    description:
      - What to do if the node's clock is not synchronised. C(timedatectl) shows the same.
      - With chronyd this needs its option C(rtcsync), which distributions set.
    type: str
    choices: [warn, fail, ignore]
    default: warn
  max_map_count:
    description:
      - Minimum value of the kernel's C(vm.max_map_count), which a pod cannot set for itself. The database's own installer sets V(10000000).
      - A lower value is raised at once, and in C(/etc/sysctl.d/90-kaiwudb.conf) for the next start of the machine. By default it stays as it is.
    type: int
    version_added: 1.2.0
seealso:
  - module: kaiwudb.kubernetes.kaiwudb_local_volume
"""

EXAMPLES = r"""
- name: Use a disk of its own for the volumes
  kaiwudb.kubernetes.kaiwudb_host_storage:
    path: /data/kaiwudb
    device: /dev/disk/by-id/nvme-eui.0025388b71b0a1c2
    fstype: xfs
    min_free: 500Gi
    clock: fail
  become: true

- name: Use a directory on a mounted filesystem
  kaiwudb.kubernetes.kaiwudb_host_storage:
    path: /data/kaiwudb
    fstype: ext4
    new_directories: [orders.orders-0]
  become: true
"""

RETURN = r"""
msg:
  description: The result in one line.
  returned: always
  type: str
  sample: '/data/kaiwudb: directory, intent, filesystem, fstab, mount'
steps:
  description: Ids of the steps that were done. In check mode, of those that a run would do.
  returned: success
  type: list
  elements: str
  sample: [directory, intent, filesystem, fstab, mount, directory/orders.orders-0]
storage:
  description: The filesystem of O(path) after the run.
  returned: success
  type: dict
  contains:
    path:
      description: The directory.
      type: str
    mount:
      description: Mount point of the filesystem.
      type: str
    source:
      description: Device of the filesystem.
      type: str
    fstype:
      description: Type of the filesystem.
      type: str
    uuid:
      description: UUID of the filesystem, if O(device) is given.
      type: str
    free:
      description: Free space in bytes.
      type: int
  sample: {path: /data/kaiwudb, mount: /data/kaiwudb, source: /dev/sdb, fstype: ext4, uuid: 0e3c…, free: 498216206336}
host:
  description: Settings of the node that matter to the database.
  returned: success
  type: dict
  contains:
    transparent_hugepages:
      description: The node's setting, V(always), V(madvise) or V(never).
      type: str
    clock_synchronised:
      description: Whether the clock is synchronised. V(null) if this is unknown.
      type: bool
    max_map_count:
      description: The value of C(vm.max_map_count) after the run.
      type: int
      version_added: 1.2.0
reason:
  description: Code of the failure, such as V(device_signature), V(device_in_use), V(device_missing), V(too_small) or V(clock).
  returned: failure
  type: str
option:
  description: Name of the refused option.
  returned: failure
  type: str
"""

from ..module_utils._modules.kaiwudb_host_storage import MODULE


def main() -> None:
    MODULE.main()


if __name__ == "__main__":
    main()
