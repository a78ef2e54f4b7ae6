# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the steps that prepare a Kubernetes node's disk for volumes. Pure.

No data is ever erased. A device that has any signature or is in use is refused, unless it has the filesystem that fstab
mounts at the path. If a run is killed, the next one continues: before a filesystem is made, its UUID is noted in fstab
as a comment, by which the next run recognizes it.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from .._common import quantities
from .._common.data_journal import DATA_JOURNAL, KERNEL_RISK, SAFE_KERNELS, is_kernel_too_old
from .._common.errors import Reason, TaskError
from .._common.wording import user_option_name
from . import parse
from .options import StorageSpec
from .parse import FstabEntry, Mount
from .state import Device, HostState, PathState

# The engine's installation guide recommends ext4, and advises against NFS, CIFS and Ceph.
DEFAULT_FILESYSTEM = "ext4"
DEFAULT_MOUNT_OPTIONS = ("noatime",)
FILESYSTEM_PACKAGES = {"ext4": "e2fsprogs", "xfs": "xfsprogs"}
# The smallest device in bytes. mkfs.xfs needs 300 MiB since xfsprogs 5.19.
MIN_DEVICE_BYTES = {"ext4": 16 * 1024**2, "xfs": 300 * 1024**2}
VOLATILE_FILESYSTEMS = ("tmpfs", "ramfs")
REMOTE_FILESYSTEMS = ("nfs", "nfs4", "cifs", "ceph")
T = t.TypeVar("T")


def require_not_none(value: T | None) -> T:
    """Return the value, or raise AssertionError if it is None. This narrows its type for the type checker."""
    if value is None:
        raise AssertionError("the plan does not name what it needs")
    return value


@dataclass(frozen=True)
class HostStep:
    """A step of the plan. `before` and `after` describe the change for the user."""

    id: str  # `KIND` or `KIND/NAME`
    changed_object: str  # the object that changes, such as a path
    before: str
    after: str
    entry: FstabEntry | None = None
    device: Device | None = None

    @property
    def kind(self) -> str:
        return self.id.partition("/")[0]


@dataclass(frozen=True)
class HostPlan:
    """Steps in their order, warnings for the user, and the mount that contains the path now."""

    steps: tuple[HostStep, ...]
    warnings: tuple[str, ...]
    mount: Mount | None


def build_refusal(option: str, reason: str, problem: str, advice: str) -> TaskError:
    """Return a TaskError, not resumable, for an option whose value conflicts with the state of this node."""
    return TaskError(f"{user_option_name(option)}: {problem}", reason, advice, option=option, resumable=False)


def find_mount_at(mounts: t.Sequence[Mount], path: str) -> Mount | None:
    """Return the visible mount at exactly this path, or None."""
    return next((mount for mount in reversed(mounts) if mount.target == path), None)


def find_mount_containing(mounts: t.Sequence[Mount], path: str) -> Mount | None:
    """Return the innermost mount that contains the path, or None."""
    containing = [mount for mount in mounts if f"{path}/".startswith(mount.target.rstrip("/") + "/")]
    # Of two mounts with the same target, the last one is visible.
    return max(reversed(containing), key=lambda mount: len(mount.target), default=None)


def plan_storage(spec: StorageSpec, observed: HostState, new_uuid: str) -> HostPlan:
    """Return the steps that prepare the node's disk. Raise TaskError if they could hide or destroy existing data.

    A new filesystem gets the UUID `new_uuid`. If an existing one must be mounted first, the plan has no steps for the
    content of the path; make another plan after the mount.
    """
    warnings = _check_huge_pages_and_clock(spec, observed)
    _refuse_non_directory(spec, observed)
    find_mount = find_mount_containing if spec.device is None else find_mount_at
    mount = find_mount(observed.mounts, spec.path)
    entries = [entry for entry in parse.parse_fstab(observed.fstab) if entry.target == spec.path]
    if (count := len(entries)) > 1:
        problem = f"/etc/fstab has {count} lines for {spec.path}"
        raise build_refusal("path", Reason.FSTAB, problem, "Keep only one of them and run again.")
    existing_entry = entries[0] if entries else None
    _refuse_path_on_unmounted_disk(spec, observed)
    steps = [HostStep("directory", spec.path, "absent", "directory 0:0 0755")] if observed.path is None else []
    # is_new: the plan makes the filesystem. is_unmounted: it exists, but its content cannot be read before the mount.
    is_new = is_unmounted = False
    capacity = observed.free
    device = observed.device
    if spec.device is None:
        warnings += _check_existing_filesystem(spec, mount)
    elif device is None:
        problem = f"there is no block device {spec.device} on this node"
        advice = "Look at lsblk and /dev/disk/by-id, and correct the name."
        raise build_refusal("device", Reason.DEVICE_MISSING, problem, advice)
    elif mount is not None:
        _refuse_wrong_mount_at_path(spec, mount, device)
        _refuse_conflicting_fstab_entry(spec, observed, device, existing_entry)
        steps += _plan_fstab_steps(spec, observed, device, mount.fstype, existing_entry)
    else:
        steps += _plan_format_and_mount_steps(spec, observed, device, existing_entry, new_uuid)
        is_new = not device.has_signature
        is_unmounted = device.has_signature
        capacity = device.block.size
    if not is_unmounted:  # otherwise the plan is made again after the mount
        root = PathState("directory") if is_new or observed.path is None else observed.path
        steps += _plan_ownership_steps(spec, "ownership", spec.path, root)
        steps += _plan_directory_steps(spec, {} if is_new else observed.children)
    warnings += _check_mount_options(spec, observed, mount)
    warnings += _check_free_space(spec, capacity, steps, is_unmounted)
    current = observed.max_map_count
    minimum = spec.max_map_count
    if minimum and current is not None and current < minimum:
        steps.append(HostStep("max_map_count", "vm.max_map_count", str(current), str(minimum)))
    return HostPlan(tuple(steps), tuple(warnings), mount)


def _check_huge_pages_and_clock(spec: StorageSpec, observed: HostState) -> list[str]:
    """Check transparent huge pages and the clock. Return warnings, or raise TaskError if the spec says `fail`."""
    failures = []
    if observed.huge_pages == "always":
        finding = "they are 'always' on this node; transparent huge pages cost the database memory and cause pauses"
        remedy = (
            "Set them to madvise (/sys/kernel/mm/transparent_hugepage/enabled, and transparent_hugepage=madvise on "
            "the kernel's command line)."
        )
        failures.append((spec.huge_pages, build_refusal("transparent_hugepages", Reason.HUGE_PAGES, finding, remedy)))
    if not observed.synchronised:
        problem = "the kernel says that this node's clock is not synchronised"
        if observed.synchronised is None:
            problem = "the kernel does not report whether this node's clock is synchronised"
        advice = (
            "A database node stops if its clock is wrong by 400 ms. Run chronyd (with rtcsync), systemd-timesyncd or "
            f"ntpd. If something else keeps the time, set {user_option_name('clock')} to ignore."
        )
        failures.append((spec.clock, build_refusal("clock", Reason.CLOCK, problem, advice)))
    for reaction, failure in failures:
        if reaction == "fail":
            raise failure
    return [failure.msg for reaction, failure in failures if reaction == "warn"]


def _refuse_non_directory(spec: StorageSpec, observed: HostState) -> None:
    """Refuse a path that is a file or a link, or that leads through a link."""
    if observed.path is not None and observed.path.kind != "directory":
        problem = f"{spec.path} is a {observed.path.kind}, not a directory"
        raise build_refusal("path", Reason.PATH_KIND, problem, "Choose another path, or move it away.")
    if observed.real_path != spec.path:
        problem = f"{spec.path} is a link to {observed.real_path}"
        raise build_refusal("path", Reason.PATH_KIND, problem, f"Use {observed.real_path} as the path.")


def _refuse_path_on_unmounted_disk(spec: StorageSpec, observed: HostState) -> None:
    """Refuse if fstab lists a disk for the path or one of its parents, but that disk is not mounted."""
    for entry in parse.parse_fstab(observed.fstab):
        is_path = entry.target == spec.path
        is_above = spec.path.startswith(entry.target + "/") and "noauto" not in entry.options
        # If the spec names a device, this run mounts it at the path.
        if ((is_path and spec.device is None) or is_above) and find_mount_at(observed.mounts, entry.target) is None:
            problem = f"/etc/fstab mounts {entry.source} at {entry.target}, but nothing is mounted there"
            advice = "New files would land on another disk. Mount the disk, or remove that line from fstab."
            raise build_refusal("path", Reason.NOT_MOUNTED, problem, advice)


def _check_existing_filesystem(spec: StorageSpec, mount: Mount | None) -> list[str]:
    """Refuse a filesystem that is in memory or has the wrong type. Return a warning for a network filesystem."""
    mount_point, found_fstype = (mount.target, mount.fstype) if mount else ("?", "unknown")
    if found_fstype in VOLATILE_FILESYSTEMS:
        problem = f"{spec.path} is on {mount_point}, a {found_fstype}, which loses its files at a restart"
        raise build_refusal("path", Reason.VOLATILE, problem, "Choose a path on a disk.")
    if spec.fstype and found_fstype != spec.fstype:
        problem = f"{spec.path} is on {mount_point}, whose filesystem is {found_fstype}, not {spec.fstype}"
        advice = "Give the device to mount there, or leave fstype out."
        raise build_refusal("fstype", Reason.OTHER_FILESYSTEM, problem, advice)
    warning = f"path: {spec.path} is on {found_fstype}; the database's guide advises against NFS, CIFS and Ceph."
    return [warning] if found_fstype in REMOTE_FILESYSTEMS else []


def _check_mount_options(spec: StorageSpec, observed: HostState, mount: Mount | None) -> list[str]:
    """Return warnings about options that are not in force, and about data=journal on an old kernel."""
    option = user_option_name("mount_options")
    in_force = (*mount.options, *observed.ext4_options) if mount else ()
    missing = [item for item in spec.mount_options or () if item not in (*in_force, "defaults", "nofail")]
    is_too_old = is_kernel_too_old(observed.kernel)
    warnings = []
    if is_too_old and DATA_JOURNAL in (*in_force, *missing):
        warnings.append(
            f"{option}: with {DATA_JOURNAL} under Linux {observed.kernel}, {KERNEL_RISK}. Use {SAFE_KERNELS}, or "
            "durability sync without this option."
        )
    if mount is None:  # this run mounts the device with the options
        return warnings
    can_get_journal = DATA_JOURNAL in missing and mount.fstype == "ext4" and not is_too_old
    if spec.device is None and missing:
        advice = f"Give {user_option_name('device')}, or change that mount yourself."
        if can_get_journal:
            advice = (
                f"To get {DATA_JOURNAL} for all of {mount.target}, run tune2fs -o journal_data {mount.source}, remove "
                "any other data= from /etc/fstab, and reboot."
            )
        problem = f"{spec.path} is on {mount.target}, which is not mounted with {', '.join(missing)}"
        warnings.append(f"{option} is not applied without a device: {problem}. {advice}")
    elif can_get_journal and observed.ext4_options:
        warnings.append(f"{option}: {DATA_JOURNAL} is not in force at {spec.path} yet. Reboot this node.")
    return warnings


def _refuse_wrong_mount_at_path(spec: StorageSpec, mount: Mount, device: Device) -> None:
    """Refuse if the mount at the path is not the device, or has another type of filesystem than the spec."""
    if mount.number != device.block.number:
        wanted = f"{spec.device} ({device.real_path})"
        problem = f"{spec.path} is mounted from {mount.source} ({mount.fstype}), not from {wanted}"
        raise build_refusal("path", Reason.OTHER_MOUNT, problem, "Correct the device, or choose another path.")
    if spec.fstype and (found_fstype := mount.fstype) != spec.fstype:
        problem = f"{spec.device} is mounted at {spec.path} with {found_fstype}, not {spec.fstype}"
        advice = f"Set fstype to {found_fstype}, or leave it out: an existing filesystem is never replaced."
        raise build_refusal("fstype", Reason.OTHER_FILESYSTEM, problem, advice)


def _refuse_device_in_use(spec: StorageSpec, observed: HostState, device: Device) -> None:
    """Refuse a device that is already in use or read-only."""
    name = spec.device if spec.device == device.real_path else f"{spec.device} ({device.real_path})"
    if mount := next((mount for mount in observed.mounts if mount.number == device.block.number), None):
        problem = f"{name} is mounted at {mount.target}, not at {spec.path}"
        raise build_refusal(
            "device", Reason.DEVICE_MOUNTED, problem, f"Choose another device, or {mount.target} as path."
        )
    if device.swap:
        advice = "Choose another device, or free it by hand (swapoff)."
        raise build_refusal("device", Reason.DEVICE_IN_USE, f"{name} is used as swap", advice)
    if partitions := ", ".join(device.block.parts):
        advice = "Choose an unused device, or one of them."
        raise build_refusal("device", Reason.DEVICE_IN_USE, f"{name} has {partitions}", advice)
    if device.holders or device.busy:
        users = ", ".join(device.holders) or "a program or another mount namespace"
        raise build_refusal("device", Reason.DEVICE_IN_USE, f"{name} is used by {users}", "Choose an unused device.")
    if device.block.read_only:
        raise build_refusal("device", Reason.DEVICE_READ_ONLY, f"{name} is read-only", "Choose a writable device.")


def _entry_refers_to_device(entry: FstabEntry, observed: HostState, device: Device) -> bool:
    return entry.source == f"UUID={device.uuid}" or observed.sources.get(entry.source) == device.real_path


def _require_entry_of_existing_filesystem(
    spec: StorageSpec, observed: HostState, device: Device, existing_entry: FstabEntry | None
) -> FstabEntry:
    """Return the fstab entry that assigns the device's filesystem to the path. Refuse a device with other content."""
    entry = existing_entry or parse.find_planned_fstab_entry(observed.fstab, spec.path)
    signature_types = {signature.type for signature in device.signatures}
    has_only_filesystem = device.fstype and not device.ambiguous and signature_types <= {device.fstype}
    if entry is None or not _entry_refers_to_device(entry, observed, device) or not has_only_filesystem:
        signatures = ", ".join(str(each) for each in device.signatures) or device.fstype or "more than one format"
        problem = f"{spec.device} ({device.real_path}) is not empty, it has the signature of {signatures}"
        advice = (
            f"Choose an empty device. If this is the disk of {spec.path}, mount it there yourself and run "
            "again. If nobody needs its content, erase it yourself (wipefs --all)."
        )
        raise build_refusal("device", Reason.DEVICE_SIGNATURE, problem, advice)
    if spec.fstype and (found_fstype := device.fstype) != spec.fstype:
        problem = f"{spec.device} holds {found_fstype}, not {spec.fstype}"
        advice = f"Set fstype to {found_fstype}, or leave it out: an existing filesystem is never replaced."
        raise build_refusal("fstype", Reason.OTHER_FILESYSTEM, problem, advice)
    return entry


def _choose_entry_for_new_filesystem(
    spec: StorageSpec, observed: HostState, device: Device, existing_entry: FstabEntry | None, new_uuid: str
) -> FstabEntry:
    """Return the fstab entry that an empty device will get. Refuse if the filesystem cannot be created on it."""
    name = f"{spec.device} ({device.real_path})"
    fstype = spec.fstype or DEFAULT_FILESYSTEM
    if existing_entry is not None:
        problem = f"/etc/fstab mounts {existing_entry.source} at {spec.path}, but {name} is another disk: it is empty"
        advice = "If it replaces the old one, remove that line from fstab and run again."
        raise build_refusal("path", Reason.FSTAB, problem, advice)
    if f"mkfs.{fstype}" not in observed.tools:
        package = FILESYSTEM_PACKAGES[fstype]
        raise build_refusal("fstype", Reason.NO_TOOL, f"mkfs.{fstype} is not on this node", f"Install {package} there.")
    if device.block.size < MIN_DEVICE_BYTES[fstype]:
        size, minimum = (quantities.format_bytes(count) for count in (device.block.size, MIN_DEVICE_BYTES[fstype]))
        problem = f"{name} has {size}; {fstype} needs {minimum} or more"
        raise build_refusal("device", Reason.DEVICE_TOO_SMALL, problem, "Choose a larger device.")
    # Keep the UUID that a killed run has planned, unless that run gave it to another device.
    planned = parse.find_planned_fstab_entry(observed.fstab, spec.path)
    if planned and observed.sources.get(planned.source) in (None, device.real_path):
        return _build_fstab_entry(spec, planned.source, fstype, None)
    return _build_fstab_entry(spec, f"UUID={new_uuid}", fstype, None)


def _refuse_conflicting_fstab_entry(
    spec: StorageSpec, observed: HostState, device: Device, existing_entry: FstabEntry | None
) -> None:
    """Refuse if fstab mounts the device at another path, or another device at this path."""
    for entry in parse.parse_fstab(observed.fstab):
        if entry.target != spec.path and _entry_refers_to_device(entry, observed, device):
            problem = f"/etc/fstab mounts {spec.device} ({entry.source}) at {entry.target}, not at {spec.path}"
            raise build_refusal("device", Reason.FSTAB, problem, f"Choose another device, or {entry.target} as path.")
    if existing_entry and (other_device := observed.sources.get(existing_entry.source)) not in (None, device.real_path):
        wanted = f"{spec.device} ({device.real_path})"
        problem = f"/etc/fstab mounts {existing_entry.source} ({other_device}) at {spec.path}, not {wanted}"
        raise build_refusal("path", Reason.FSTAB, problem, "Correct the device, or choose another path.")


def _refuse_mount_over_files(spec: StorageSpec, observed: HostState) -> None:
    if observed.path is not None and not observed.path.empty:
        problem = f"{spec.path} is not empty, and a mount of {spec.device} there would hide its content"
        raise build_refusal("path", Reason.PATH_NOT_EMPTY, problem, "Move the content away, or choose another path.")


def _build_fstab_entry(spec: StorageSpec, source: str, fstype: str, existing: FstabEntry | None) -> FstabEntry:
    """Return the entry that fstab should have. Its options come from the spec, the existing entry, or the defaults.

    The option nofail is always added, so that the node starts without the disk.
    """
    options = spec.mount_options
    if options is None:
        options = existing.options if existing else DEFAULT_MOUNT_OPTIONS
    options = (*(option for option in options if option not in ("defaults", "nofail")), "nofail")
    if existing is None:
        return parse.FstabEntry(source, spec.path, fstype, options, 0, 2 if fstype == "ext4" else 0)
    has_same_options = {*options} == {*existing.options} - {"defaults"}  # in any order
    return replace(existing, source=source, options=existing.options if has_same_options else options)


def _is_unstable_device_name(source: str) -> bool:
    """Return whether another disk may have this name after a restart, as with `/dev/sdb`."""
    return source.startswith("/dev/") and not source.startswith(("/dev/disk/", "/dev/mapper/"))


def _plan_fstab_steps(
    spec: StorageSpec, observed: HostState, device: Device, fstype: str, existing_entry: FstabEntry | None
) -> list[HostStep]:
    """Return the step that adds or corrects the fstab line of an existing filesystem, if one is needed."""
    name = f"{spec.device} ({device.real_path})"
    source = f"UUID={device.uuid}"
    if existing_entry and existing_entry.source != source:
        if observed.sources.get(existing_entry.source) is None:
            problem = f"/etc/fstab mounts {existing_entry.source} at {spec.path}, but that device does not exist"
            advice = f"{name} is mounted there instead. Remove that line from fstab and run again."
            raise build_refusal("path", Reason.FSTAB, problem, advice)
        if not _is_unstable_device_name(existing_entry.source):
            source = existing_entry.source
    if source == "UUID=":
        problem = f"{name} has no UUID by which fstab could mount it"
        raise build_refusal("device", Reason.FSTAB, problem, "Add its line to /etc/fstab by hand.")
    old_entry = existing_entry or parse.find_planned_fstab_entry(observed.fstab, spec.path)
    entry = _build_fstab_entry(spec, source, fstype, old_entry)
    if existing_entry == entry:
        return []
    before = existing_entry.format_line() if existing_entry else "absent"
    return [HostStep("fstab", f"/etc/fstab: {spec.path}", before, entry.format_line(), entry)]


def _plan_format_and_mount_steps(
    spec: StorageSpec, observed: HostState, device: Device, existing_entry: FstabEntry | None, new_uuid: str
) -> list[HostStep]:
    """Return the steps that mount an unmounted device. Refuse a device or a path that is used otherwise.

    They note the UUID, make the filesystem, write fstab, and mount. The first three are left out if they are done.
    """
    _refuse_device_in_use(spec, observed, device)
    _refuse_conflicting_fstab_entry(spec, observed, device, existing_entry)
    if device.has_signature:
        entry = _require_entry_of_existing_filesystem(spec, observed, device, existing_entry)
        _refuse_mount_over_files(spec, observed)
        steps = _plan_fstab_steps(spec, observed, device, device.fstype, existing_entry)
    else:
        entry = _choose_entry_for_new_filesystem(spec, observed, device, existing_entry, new_uuid)
        _refuse_mount_over_files(spec, observed)
        fstab = f"/etc/fstab: {spec.path}"
        filesystem = f"{entry.fstype} {entry.source}"
        steps = [
            HostStep("intent", fstab, "absent", f"{parse.INTENT_PREFIX.strip('# ')} {entry.format_line()}", entry),
            HostStep("filesystem", f"filesystem of {device.real_path}", "empty", filesystem, entry, device),
            HostStep("fstab", fstab, "absent", entry.format_line(), entry),
        ]
        if parse.find_planned_fstab_entry(observed.fstab, spec.path) == entry:
            steps = steps[1:]
    mounted = f"{device.real_path} {entry.source}"
    return [*steps, HostStep("mount", f"mount at {spec.path}", "nothing", mounted, device=device)]


def _plan_ownership_steps(spec: StorageSpec, step_id: str, path: str, state: PathState) -> list[HostStep]:
    """Return the step that sets owner, group and mode, if one of them differs from the spec."""
    desired = PathState(
        "directory",
        state.uid if spec.owner is None else spec.owner,
        state.gid if spec.group is None else spec.group,
        state.mode if spec.mode is None else spec.mode,
    )
    if desired.format_ownership() == state.format_ownership():
        return []
    return [HostStep(step_id, path, f"directory {state.format_ownership()}", f"directory {desired.format_ownership()}")]


def _plan_directory_steps(spec: StorageSpec, children: t.Mapping[str, PathState | None]) -> list[HostStep]:
    """Return the steps that create the volumes' directories and set their owner and mode.

    Refuse a directory for a new volume if it is not empty. Existing files are never changed.
    """
    steps = []
    for name in dict.fromkeys((*spec.directories, *spec.new_directories)):
        path = f"{spec.path}/{name}"
        state = children.get(name)
        if state is None:
            steps.append(HostStep(f"directory/{name}", path, "absent", "directory 0:0 0755"))
            state = PathState("directory")
        elif state.kind != "directory":
            problem = f"{path} is a {state.kind}, not a directory"
            raise build_refusal("directories", Reason.PATH_KIND, problem, "Move it away.")
        elif name in spec.new_directories and not state.empty:
            problem = f"{path} is not empty, so a new database node would start with the old data in it"
            advice = "Find out whose data it is, and move it away."
            raise build_refusal("new_directories", Reason.DIRECTORY_NOT_EMPTY, problem, advice)
        steps += _plan_ownership_steps(spec, f"ownership/{name}", path, state)
    return steps


def _check_free_space(spec: StorageSpec, capacity: int, steps: t.Sequence[HostStep], is_unmounted: bool) -> list[str]:
    """Refuse if the free space is below `min_free` and the steps create something. Otherwise return a warning."""
    if spec.min_free is None or is_unmounted or capacity >= spec.min_free:
        return []
    size, minimum = (quantities.format_bytes(count) for count in (capacity, spec.min_free))
    problem = f"{spec.path} has {size} free, less than {minimum}"
    if any(step.kind in ("directory", "filesystem", "mount") for step in steps):
        advice = "Choose a larger device, free some space, or lower min_free."
        raise build_refusal("min_free", Reason.TOO_SMALL, problem, advice)
    return [f"{user_option_name('min_free')}: {problem}."]
