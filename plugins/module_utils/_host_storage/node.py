# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and changes the disks of the Kubernetes node on which the module runs."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import os
import shutil
import stat
import struct
import tempfile
import typing as t

from .._common.errors import Reason, TaskError
from .._common.log import LoggedRequest, log_ignored_error, suppress
from .._common.store_files import ARCHIVE_DIRECTORY
from .._common.wording import user_option_name
from . import parse
from .options import StorageSpec
from .plan import HostStep, build_refusal, find_mount_containing, require_not_none
from .state import Device, HostState, PathState

FSTAB = "/etc/fstab"
LOCK = "/run/kaiwudb-host-storage.lock"
SYSTEMD = "/run/systemd/system"  # exists if systemd is the init system: sd_booted(3)
HUGE_PAGES = "/sys/kernel/mm/transparent_hugepage/enabled"
MAX_MAP_COUNT = "/proc/sys/vm/max_map_count"
SYSCTL = "/etc/sysctl.d/90-kaiwudb.conf"
_UNSYNCHRONISED = 0x40  # STA_UNSYNC of adjtimex(2)


class RunCommand(t.Protocol):
    """The type of `AnsibleModule.run_command`, which returns exit code, stdout and stderr."""

    def __call__(self, args: list[str], **options: t.Any) -> tuple[int, str, str]:
        """Run the command."""


class Node:
    """The Kubernetes node on which this code runs.

    Args:
        run_command: runs a command.
        replace_file: atomically replaces a file by another one, and keeps its owner and mode.
    """

    def __init__(self, run_command: RunCommand, replace_file: t.Callable[[str, str], None]) -> None:
        self._run_command = run_command
        self._replace_file = replace_file

    def read_state(self, spec: StorageSpec) -> HostState:
        """Read the node's state without changing anything. Raise TaskError if a tool fails."""
        text = _read_file_or_empty(FSTAB)
        if "\0" in text:
            problem = f"{FSTAB} is not UTF-8 but most likely UTF-16, so this node cannot mount the disks in it"
            raise TaskError(problem, Reason.FSTAB, "Save it as UTF-8 and run again.", resumable=False)
        device = None if spec.device is None else self._read_device(spec.device)
        planned = parse.find_planned_fstab_entry(text, spec.path)
        entries = (*parse.parse_fstab(text), *([planned] if planned else ()))
        sources = (
            {} if device is None else {entry.source: self._resolve_fstab_source(entry.source) for entry in entries}
        )
        mounts = parse.parse_mountinfo(_read_file_or_empty("/proc/self/mountinfo"))
        return HostState(
            mounts=mounts,
            fstab=text,
            path=_read_path_state(spec.path),
            real_path=os.path.realpath(spec.path),
            free=_read_free_bytes(spec.path),
            device=device,
            children={
                name: _read_path_state(f"{spec.path}/{name}", ARCHIVE_DIRECTORY)
                for name in (*spec.directories, *spec.new_directories)
            },
            sources=sources,
            tools=tuple(name for name in ("mkfs.ext4", "mkfs.xfs") if _find_program(name)),
            huge_pages=parse.parse_huge_pages_setting(_read_file_or_empty(HUGE_PAGES)),
            synchronised=is_clock_synchronised(),
            max_map_count=int(_read_file_or_empty(MAX_MAP_COUNT) or 0) or None,
            kernel=os.uname().release,
            ext4_options=_read_ext4_options(find_mount_containing(mounts, spec.path)),
        )

    @contextlib.contextmanager
    def hold_node_lock(self) -> t.Iterator[None]:
        """Hold a file lock, so that two runs cannot format the same device. Raise TaskError if another run has it."""
        with open(LOCK, "w", encoding="utf-8") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except OSError as error:
                problem = "another run is preparing this node"
                raise TaskError(problem, Reason.LOCKED, "Wait until it ends, and run again.") from error
            yield

    def apply_host_step(self, step: HostStep, spec: StorageSpec) -> None:
        """Do one step of the plan. Raise TaskError if it fails."""
        path = step.changed_object
        if step.kind in ("intent", "fstab"):
            entry, fstab = require_not_none(step.entry), _read_file_or_empty(FSTAB)
            self._write_fstab(parse.replace_fstab_entry(fstab, entry, as_comment=step.kind == "intent"))
        elif step.kind == "filesystem":
            self._make_filesystem(step, spec)
        elif step.kind == "mount":
            self._mount_path(step, spec)
        elif step.kind == "directory":
            os.makedirs(path, mode=0o755, exist_ok=True)
            os.chmod(path, 0o755)  # noqa: S103 - kubelet and database need access, whatever the umask is
        elif step.kind == "ownership":
            os.chown(path, -1 if spec.owner is None else spec.owner, -1 if spec.group is None else spec.group)
            if spec.mode is not None:
                os.chmod(path, spec.mode)
        elif step.kind == "max_map_count":
            # Write the running kernel's value last. If the run is killed before that, the next one repeats both.
            os.makedirs(os.path.dirname(SYSCTL), exist_ok=True)
            for file, text in ((SYSCTL, f"vm.max_map_count = {step.after}\n"), (MAX_MAP_COUNT, step.after)):
                with open(file, "w", encoding="utf-8") as opened:
                    opened.write(text)
        else:
            raise AssertionError(step.id)

    def _run_program(self, *args: str, allowed_exit_codes: t.Sequence[int] = (0,), **options: t.Any) -> tuple[int, str]:
        """Run a command and return its exit code and output.

        Raise TaskError if the program is missing, or if its exit code is not one of the allowed ones.
        """
        program_name = args[0]
        program = _find_program(program_name)
        if program is None:
            advice = "Install it (util-linux, e2fsprogs, xfsprogs) and run again."
            raise TaskError(f"the program {program_name} is not on this node", Reason.NO_TOOL, advice)
        with LoggedRequest(f"run {program_name}") as logged:
            exit_code, out, err = self._run_command([program, *args[1:]], **options)
            logged.outcome = f"exit code {exit_code}"
        if exit_code not in allowed_exit_codes:
            command, output = " ".join(args), (err or out).strip()
            raise TaskError(f"{command} failed ({exit_code}): {output}", Reason.COMMAND_FAILED)
        return exit_code, out

    def _read_device(self, device_path: str) -> Device | None:
        """Return the state of a block device; None if the path does not exist. Raise TaskError for any other file."""
        path = os.path.realpath(device_path)
        if (is_block_device := _is_block_device(path)) is None:
            return None
        if not is_block_device:
            problem = f"{device_path} is not a block device"
            raise build_refusal("device", Reason.DEVICE_KIND, problem, "Look at lsblk, and correct the name.")
        _code, listed = self._run_program("lsblk", "--json", "--bytes", "--output", "NAME,MAJ:MIN,TYPE,SIZE,RO", path)
        # --probe reads the device itself, because blkid's cache may be old. Exit code 2: nothing found; 8: ambiguous.
        code, probed = self._run_program("blkid", "--probe", "--output", "export", path, allowed_exit_codes=(0, 2, 8))
        _code, wiped = self._run_program("wipefs", "--no-act", "--parsable", path)
        block, signatures = parse.parse_lsblk(listed), parse.parse_blkid(probed)
        holders = f"/sys/dev/block/{block.number}/holders"
        return Device(
            real_path=path,
            block=block,
            signatures=parse.parse_wipefs(wiped),
            fstype=signatures.get("TYPE", ""),
            uuid=signatures.get("UUID", ""),
            ambiguous=code == 8,
            holders=tuple(sorted(os.listdir(holders))) if os.path.isdir(holders) else (),
            swap=path in map(os.path.realpath, parse.parse_swaps(_read_file_or_empty("/proc/swaps"))),
            busy=_is_device_busy(path),
        )

    def _resolve_fstab_source(self, source: str) -> str | None:
        """Return the device to which a source in fstab refers, such as `UUID=…`; None if it does not exist."""
        if source.startswith("/dev/"):
            return os.path.realpath(source) if os.path.exists(source) else None
        if "=" not in source:
            return None
        code, out = self._run_program("findfs", source, allowed_exit_codes=(0, 1, 2))
        return os.path.realpath(out.strip()) if code == 0 else None

    def _write_fstab(self, text: str) -> None:
        """Replace fstab atomically. Raise TaskError if findmnt finds more syntax errors in the new one."""
        handle, new = tempfile.mkstemp(dir=os.path.dirname(FSTAB), prefix=".fstab.")
        try:
            with os.fdopen(handle, "w", encoding="utf-8", errors="surrogateescape", newline="") as file:
                file.write(text)
                file.flush()
                os.fsync(file.fileno())
            if self._count_fstab_errors(FSTAB) < self._count_fstab_errors(new):
                problem = "findmnt cannot read the new line for /etc/fstab, so the file was not changed"
                advice = f"Correct {user_option_name('mount_options')} or {user_option_name('path')}, and run again."
                raise TaskError(problem, Reason.FSTAB, advice)
            if not os.path.exists(FSTAB):
                os.chmod(new, 0o644)
            self._replace_file(new, FSTAB)
        finally:
            if os.path.exists(new):
                os.unlink(new)
        if os.path.isdir(SYSTEMD):  # otherwise systemd keeps the mount units of the old fstab
            self._run_program("systemctl", "daemon-reload")

    def _count_fstab_errors(self, path: str) -> int:
        """Count the lines of an fstab that cannot be parsed. Other findings, such as a missing disk, do not count."""
        if not os.path.exists(path):
            return 0
        _code, out, err = self._run_command(["findmnt", "--verify", "--tab-file", path])
        return parse.parse_findmnt_error_count(out + err)

    def _make_filesystem(self, step: HostStep, spec: StorageSpec) -> None:
        """Create the filesystem. Raise TaskError if the device has changed since the plan was made.

        mkfs.ext4 would not notice that: without a terminal it overwrites existing data.
        """
        entry, device = require_not_none(step.entry), require_not_none(step.device)
        if self._read_device(require_not_none(spec.device)) != device:
            problem = f"{user_option_name('device')}: {spec.device} has changed during this run, so it was not touched"
            raise TaskError(problem, Reason.DEVICE_CHANGED, "Find out which program uses it, and run again.")
        uuid = entry.source.partition("=")[2]
        uuid_arguments = ["-m", f"uuid={uuid}"] if entry.fstype == "xfs" else ["-U", uuid]
        self._run_program(f"mkfs.{entry.fstype}", "-q", *uuid_arguments, device.real_path, data="n\n")

    def _mount_path(self, step: HostStep, spec: StorageSpec) -> None:
        """Run `mount PATH`, which uses the line in fstab. It is no error if systemd has just mounted the device."""
        device = require_not_none(step.device)
        try:
            self._run_program("mount", spec.path)
        except TaskError:
            mounts = parse.parse_mountinfo(_read_file_or_empty("/proc/self/mountinfo"))
            if not any(mount.target == spec.path and mount.number == device.block.number for mount in mounts):
                raise
            log_ignored_error()


def is_clock_synchronised() -> bool | None:
    """Return whether the system clock is synchronised, like timedatectl (adjtimex(2)); None if this is unknown."""
    buffer = ctypes.create_string_buffer(512)  # struct timex, with modes 0: read only
    try:
        state = ctypes.CDLL(None).adjtimex(buffer)
    except (OSError, AttributeError):
        log_ignored_error()
        return None
    if state < 0:
        return None
    # The field status follows an int and four longs.
    return not struct.unpack_from("i", buffer, 5 * ctypes.sizeof(ctypes.c_long))[0] & _UNSYNCHRONISED


def _read_file_or_empty(path: str) -> str:
    with suppress(FileNotFoundError), open(path, encoding="utf-8", errors="surrogateescape", newline="") as file:
        return file.read()
    return ""


def _read_ext4_options(mount: parse.Mount | None) -> tuple[str, ...]:
    """Return the options in force. mountinfo omits those that the filesystem itself has as defaults (tune2fs -o)."""
    if mount is None or mount.fstype != "ext4":
        return ()
    link = f"/sys/dev/block/{mount.number}"
    device = os.path.basename(os.path.realpath(link if os.path.exists(link) else mount.source))
    return tuple(_read_file_or_empty(f"/proc/fs/ext4/{device}/options").split())


def _find_program(name: str) -> str | None:
    """Return the path of a program, or None. Also search sbin, which SSH sessions often lack in PATH."""
    return shutil.which(name, path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin:/usr/bin:/bin")


def _read_path_state(path: str, *ignored_names: str) -> PathState | None:
    """Return the state of a path; None if it does not exist.

    A directory with nothing but lost+found and `ignored_names` counts as empty.
    """
    try:
        status = os.lstat(path)
    except (FileNotFoundError, NotADirectoryError):
        log_ignored_error()
        return None
    if not stat.S_ISDIR(status.st_mode):
        return PathState("link" if stat.S_ISLNK(status.st_mode) else "file")
    with os.scandir(path) as entries:
        # Every new ext4 filesystem has a directory lost+found.
        empty = all(entry.name in ("lost+found", *ignored_names) for entry in entries)
    return PathState("directory", status.st_uid, status.st_gid, stat.S_IMODE(status.st_mode), empty)


def _read_free_bytes(path: str) -> int:
    """Return the free bytes of the filesystem at the path, or at its nearest parent if it does not exist yet."""
    while not os.path.exists(path):
        path = os.path.dirname(path)
    return shutil.disk_usage(path).free


def _is_block_device(device_path: str) -> bool | None:
    """Return whether a path is a block device; None if it does not exist."""
    with suppress(FileNotFoundError):
        return stat.S_ISBLK(os.stat(device_path).st_mode)
    return None


def _is_device_busy(device_path: str) -> bool:
    """Return whether the device is in use: mounted in any mount namespace, used as swap, or part of another device.

    Raise TaskError if it cannot be opened.
    """
    try:
        os.close(os.open(device_path, os.O_RDONLY | os.O_EXCL))
    except OSError as error:
        if error.errno != errno.EBUSY:
            problem = f"{user_option_name('device')}: {device_path} cannot be opened: {error}"
            raise TaskError(problem, Reason.DEVICE_UNREADABLE) from error
        return True
    return False
