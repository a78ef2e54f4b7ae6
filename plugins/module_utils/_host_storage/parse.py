# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Parses fstab, files in /proc, and the output of lsblk, blkid and wipefs. Pure.

Formats: lsblk(8), blkid(8), wipefs(8) of util-linux; proc_pid_mountinfo(5), fstab(5).
"""

from __future__ import annotations

import json
import re
import typing as t
from dataclasses import dataclass


@dataclass(frozen=True)
class Mount:
    """One line of `/proc/self/mountinfo`."""

    target: str
    source: str
    fstype: str
    number: str  # `MAJOR:MINOR` of the device; unlike its name it does not change
    options: tuple[str, ...] = ()


@dataclass(frozen=True)
class DiskSignature:
    """A signature that wipefs finds on a device, such as `ext4`, `gpt`, `LVM2_member` or `swap`."""

    type: str
    offset: str
    uuid: str = ""
    label: str = ""

    def __str__(self) -> str:
        details = "".join(f", {name} {value}" for name, value in (("UUID", self.uuid), ("label", self.label)) if value)
        return f"{self.type} (at {self.offset}{details})"


@dataclass(frozen=True)
class BlockDevice:
    """A block device, as lsblk describes it."""

    number: str  # `MAJOR:MINOR`
    kind: str
    size: int  # bytes
    read_only: bool
    parts: tuple[str, ...] = ()  # partitions, logical volumes and arrays on it, as `NAME (TYPE)`


@dataclass(frozen=True)
class FstabEntry:
    """A line of fstab."""

    source: str
    target: str
    fstype: str
    options: tuple[str, ...]
    dump: int = 0
    passno: int = 0

    def format_line(self) -> str:
        source, target = _escape_octal(self.source), _escape_octal(self.target)
        return f"{source} {target} {self.fstype} {','.join(self.options)} {self.dump} {self.passno}"


def _unescape_octal(text: str) -> str:
    """Replace the octal escapes of fstab and mountinfo, such as `\\040` for a space."""
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), text)


def _escape_octal(text: str) -> str:
    return "".join(f"\\{ord(char):03o}" if char in " \t\n\\" else char for char in text)


def parse_mountinfo(text: str) -> tuple[Mount, ...]:
    """Parse `/proc/self/mountinfo` and keep its order: of several mounts at one path, the last is visible."""
    mounts = []
    for line in text.split("\n"):
        head, _dash, tail = line.partition(" - ")
        fields, last_fields = head.split(" "), tail.split(" ")
        if len(fields) < 6 or len(last_fields) < 2:
            continue
        target, source = _unescape_octal(fields[4]), _unescape_octal(last_fields[1])
        mounts.append(Mount(target, source, last_fields[0], fields[2], tuple(fields[5].split(","))))
    return tuple(mounts)


def parse_lsblk(text: str) -> BlockDevice:
    """Parse the output of `lsblk --json --bytes --output NAME,MAJ:MIN,TYPE,SIZE,RO DEVICE`.

    Raise ValueError if it has no device.
    """
    devices = json.loads(text).get("blockdevices") or []
    if not devices:
        raise ValueError("lsblk shows no device")
    device = devices[0]

    def list_descendant_devices(parent: t.Mapping[str, t.Any]) -> t.Iterator[str]:
        for child in parent.get("children") or []:
            yield f"{child['name']} ({child['type']})"
            yield from list_descendant_devices(child)

    return BlockDevice(
        str(device["maj:min"]).strip(),
        str(device["type"]),
        int(device["size"]),  # older versions of lsblk write numbers as text
        device["ro"] in (True, "1"),
        tuple(list_descendant_devices(device)),
    )


def parse_blkid(text: str) -> dict[str, str]:
    """Parse the output of `blkid --probe --output export DEVICE`. It is empty if blkid found nothing."""
    pairs = (line.partition("=") for line in text.splitlines())
    return {key: re.sub(r"\\(.)", r"\1", value) for key, equals, value in pairs if equals}


def parse_wipefs(text: str) -> tuple[DiskSignature, ...]:
    """Parse the output of `wipefs --no-act --parsable DEVICE`.

    Each line has offset, UUID, label and type. Commas in the label are not escaped.
    """
    signatures = []
    for line in text.splitlines():
        if line.strip() and not line.startswith("#"):
            # Count unexpected lines as signatures, too: a device with data must never be taken for an empty one.
            offset, uuid, *label, kind = [*line.split(","), "", ""] if line.count(",") < 2 else line.split(",")
            signatures.append(DiskSignature(kind or "something", *map(_unescape_hex, (offset, uuid, ",".join(label)))))
    return tuple(signatures)


def _unescape_hex(text: str) -> str:
    return re.sub(r"\\x([0-9a-fA-F]{2})", lambda match: chr(int(match[1], 16)), text)


def parse_swaps(text: str) -> tuple[str, ...]:
    """Parse the device names in `/proc/swaps`."""
    return tuple(_unescape_octal(line.split()[0]) for line in text.splitlines()[1:] if line.strip())


def parse_fstab(text: str) -> tuple[FstabEntry, ...]:
    """Parse the entries of an fstab. Comments and invalid lines are left out."""
    return tuple(entry for line in text.split("\n") if (entry := _parse_fstab_line(line)) is not None)


def _parse_fstab_line(line: str) -> FstabEntry | None:
    """Parse a line of fstab; None for a comment or an invalid line."""
    fields = re.findall(r"[^ \t\r]+", line)  # like mount(8); str.split() would also split at other characters
    if len(fields) < 4 or fields[0].startswith("#"):
        return None
    dump, passno = [int(field) if field.isdigit() else 0 for field in (*fields[4:], "0", "0")][:2]
    source, target = _unescape_octal(fields[0]), _unescape_octal(fields[1])
    return FstabEntry(source, target.rstrip("/") or target, fields[2], tuple(fields[3].split(",")), dump, passno)


INTENT_PREFIX = "# kaiwudb_host_storage makes: "


def find_planned_fstab_entry(text: str, path: str) -> FstabEntry | None:
    """Return the entry for `path` that a run wrote into fstab as a comment before it created the filesystem."""
    for line in text.split("\n"):
        entry = _parse_fstab_line(line.removeprefix(INTENT_PREFIX)) if line.startswith(INTENT_PREFIX) else None
        if entry is not None and entry.target == path:
            return entry
    return None


def replace_fstab_entry(text: str, entry: FstabEntry, *, as_comment: bool = False) -> str:
    """Return the text of an fstab with `entry` instead of the lines for the same path, or else at the end.

    `as_comment` writes the entry as a comment, which `find_planned_fstab_entry` finds.
    """
    new_line = (INTENT_PREFIX if as_comment else "") + entry.format_line()
    lines = text.removesuffix("\n").split("\n") if text else []
    old_entries = [_parse_fstab_line(line.removeprefix(INTENT_PREFIX)) for line in lines]
    replaced = [number for number, old in enumerate(old_entries) if old is not None and old.target == entry.target]
    kept = [line for number, line in enumerate(lines) if number not in replaced]
    kept.insert(replaced[0] if replaced else len(kept), new_line)
    return "\n".join(kept) + "\n"


def parse_huge_pages_setting(text: str) -> str:
    """Return the current setting in `/sys/kernel/mm/transparent_hugepage/enabled`, such as `madvise`; "" for none."""
    match = re.search(r"\[(\w+)\]", text)
    return match[1] if match else ""


def parse_findmnt_error_count(text: str) -> int:
    """Return how many parse errors `findmnt --verify` reports."""
    match = re.search(r"(\d+) parse errors?", text)
    return int(match[1]) if match else 0
