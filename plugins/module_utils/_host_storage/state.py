# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Data classes for the current state of a Kubernetes node's disks."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from .parse import BlockDevice, DiskSignature, Mount


@dataclass(frozen=True)
class Device:
    """A block device."""

    real_path: str  # its path after all links are resolved, such as `/dev/sdb`
    block: BlockDevice
    signatures: tuple[DiskSignature, ...] = ()
    fstype: str = ""  # type of its filesystem; "" for none
    uuid: str = ""  # UUID of its filesystem
    ambiguous: bool = False  # whether blkid finds signatures of several types
    holders: tuple[str, ...] = ()  # devices that use it, such as `dm-0`
    swap: bool = False  # whether it is used as swap
    busy: bool = False  # whether it is in use, also in other mount namespaces

    @property
    def has_signature(self) -> bool:
        """Whether the device is not empty: it has a filesystem, a partition table or the like."""
        return bool(self.signatures or self.fstype or self.ambiguous)


@dataclass(frozen=True)
class PathState:
    """A file or directory. Only directories have an owner and a mode here."""

    kind: str  # `directory`, `link` or `file`
    uid: int = 0
    gid: int = 0
    mode: int = 0o755
    empty: bool = True

    def format_ownership(self) -> str:
        """Return owner, group and mode, such as `0:0 0755`."""
        return f"{self.uid}:{self.gid} {self.mode:04o}"


@dataclass(frozen=True)
class HostState:
    """The state of a node, as far as it matters for the path and the device of a StorageSpec."""

    mounts: tuple[Mount, ...]
    fstab: str  # the text of /etc/fstab
    path: PathState | None  # None if the path does not exist
    real_path: str  # the path after all links are resolved
    free: int  # free bytes of the path's filesystem
    device: Device | None  # None if the device does not exist or the spec has none
    # Directory in the path -> its state; None if it does not exist.
    children: t.Mapping[str, PathState | None]
    # Source in fstab, such as `UUID=…` -> its device; None if it does not exist.
    sources: t.Mapping[str, str | None]
    tools: tuple[str, ...]  # installed programs of mkfs.ext4 and mkfs.xfs
    huge_pages: str  # setting of transparent huge pages, such as `madvise`
    synchronised: bool | None  # whether the clock is synchronised; None if this is unknown
    max_map_count: int | None  # vm.max_map_count; None if this is unknown
    kernel: str = ""  # its release
    # All options of the ext4 that has the path, also its own defaults; empty for other filesystems.
    ext4_options: tuple[str, ...] = ()
