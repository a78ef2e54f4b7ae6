# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Options for a Kubernetes node's disk, and their checks. Pure."""

from __future__ import annotations

import posixpath
import re
from dataclasses import dataclass

from .._common import quantities
from .._common.errors import InputError

# Directories that must not be used themselves, but may contain the path.
SYSTEM_DIRECTORIES = ("/", "/home", "/opt", "/srv", "/mnt", "/media", "/var", "/var/lib", "/var/log")
# Directories that must not contain the path either.
FORBIDDEN_PARENTS = (
    "/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys",
    "/tmp", "/usr", "/var/lib/kubelet", "/var/run", "/var/tmp",  # noqa: S108
)  # fmt: skip


@dataclass(frozen=True)
class StorageSpec:
    """The desired state of a node's disk. What is None stays as it is."""

    path: str  # the directory in which volumes get their directories
    device: str | None = None  # block device to mount at the path
    fstype: str | None = None
    mount_options: tuple[str, ...] | None = None
    owner: int | None = None  # user id
    group: int | None = None  # group id
    mode: int | None = None
    min_free: int | None = None  # bytes
    directories: tuple[str, ...] = ()  # directories to create in the path
    new_directories: tuple[str, ...] = ()  # the same, but it is an error if they are not empty
    huge_pages: str = "warn"  # what to do if transparent huge pages are on: `warn`, `fail` or `ignore`
    clock: str = "warn"  # the same if the clock is not synchronised
    max_map_count: int | None = None  # minimum of vm.max_map_count


def parse_bytes(option: str, size: str | None) -> int | None:
    """Convert a Kubernetes quantity to bytes; None if it is not set. Raise InputError if it is not valid."""
    if not size:
        return None
    try:
        number = quantities.parse_quantity(size)
    except ValueError as error:
        raise InputError(option, f"{error}; give a size such as 500Gi") from None
    if number < 0:
        raise InputError(option, f"{size} is negative; give a size such as 500Gi")
    return int(number)


def parse_optional_file_mode(mode: str | None) -> int | None:
    """Parse a file mode such as `0750`; None if it is not set. Raise InputError if it is not valid."""
    if not mode:
        return None
    if not re.fullmatch(r"0[0-7]{3}", mode):
        raise InputError("mode", f"{mode!r} is not a file mode; write four octal digits in quotes, such as '0750'")
    return int(mode, 8)


def refuse_invalid_spec(spec: StorageSpec) -> None:
    """Raise InputError for an invalid option. These checks do not depend on the state of the node."""
    path = spec.path
    if not path.startswith("/") or posixpath.normpath(path) != path or path.startswith("//"):
        advice = "give an absolute path without . and .., and without / at its end"
        raise InputError("path", f"{path!r} is not allowed; {advice}")
    if path in SYSTEM_DIRECTORIES or any(f"{path}/".startswith(f"{parent}/") for parent in FORBIDDEN_PARENTS):
        raise InputError("path", f"{path} belongs to the system; choose a separate directory, such as /data/kaiwudb")
    if spec.device is not None and not spec.device.startswith("/dev/"):
        raise InputError("device", f"{spec.device!r} is not a device; give a path like /dev/disk/by-id/… or /dev/sdb")
    if spec.max_map_count is not None and not 65530 <= spec.max_map_count < 2**31:  # the kernel's default and maximum
        raise InputError("max_map_count", f"{spec.max_map_count} is not allowed; allowed are 65530 to 2147483647")
    for option, directories in (("directories", spec.directories), ("new_directories", spec.new_directories)):
        for directory in directories:
            if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._-]*", directory):
                advice = "begin with a letter or digit, and use only letters, digits, '.', '-' and '_'"
                raise InputError(option, f"{directory!r} is not allowed as the name of a directory; {advice}")
    for option in spec.mount_options or ():
        if not re.fullmatch(r"[^\s,#]+", option):
            raise InputError("mount_options", f"{option!r} is not allowed; give options of mount(8), such as noatime")
        if option in ("noauto", "ro", "user", "users", "bind", "loop"):
            why = "the disk must be mounted and writable after a reboot"
            raise InputError("mount_options", f"{option} is not allowed, because {why}; leave it out")
