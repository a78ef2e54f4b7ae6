# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whole preparations of a node's disk, with recorded answers of the commands, and the module's options."""

import ctypes
import os
import stat
import struct
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage import node, parse
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.node import Node
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.options import StorageSpec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.plan import HostStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.state import PathState
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_host_storage as module

from tests.support.failures import fails_with, refuses_option

UUID = "11111111-2222-3333-4444-555555555555"
LSBLK = '{"blockdevices": [{"name": "sdz", "maj:min": "8:400", "type": "disk", "size": 107374182400, "ro": false}]}'


class Machine:
    """A machine with one disk, /dev/sdz. It answers like the real commands and records them."""

    def __init__(self, tmp_path, monkeypatch):
        self.path = tmp_path / "data" / "kaiwudb"
        self.fstab = tmp_path / "fstab"
        self.fstab.write_text("UUID=SYS / ext4 defaults 0 1\n")
        self.fstab.chmod(0o640)
        self.commands = []
        self.uuid = ""
        self.mounted = False
        self.mounted_device = "8:400"
        self.killed_at = ""
        self.parse_errors = 0
        self.exit_codes = {}  # of programs that fail
        self.maps, self.sysctl = tmp_path / "data" / "max_map_count", tmp_path / "sysctl.d" / "kaiwudb.conf"
        self.maps.parent.mkdir()
        self.maps.write_text("65530\n")
        read, is_block = node._read_file_or_empty, node._is_block_device
        replacements = {
            "FSTAB": str(self.fstab),
            "LOCK": str(tmp_path / "lock"),
            "SYSTEMD": str(tmp_path / "systemd"),
            "MAX_MAP_COUNT": str(self.maps),
            "SYSCTL": str(self.sysctl),
            "_find_program": lambda name: name,
            "_is_device_busy": lambda _node: self.mounted,
            "is_clock_synchronised": lambda: True,
            "_read_file_or_empty": lambda path: self.mountinfo() if path == "/proc/self/mountinfo" else read(path),
            "_is_block_device": lambda path: path == "/dev/sdz" or is_block(path),
        }
        for name, value in replacements.items():
            monkeypatch.setattr(node, name, value)
        self.node = Node(self.run, os.replace)

    def mountinfo(self):
        lines = "1 0 254:0 / / rw - ext4 /dev/vda rw\n"
        return lines + (f"2 1 {self.mounted_device} / {self.path} rw - ext4 /dev/sdz rw\n" if self.mounted else "")

    def run(self, args, **_options):
        self.commands.append(args)
        if args[0] == self.killed_at:
            raise KeyboardInterrupt
        if args[0] in self.exit_codes:
            return self.exit_codes[args[0]], "", f"error of {args[0]}"
        match args:
            case ["lsblk", *_more]:
                return 0, LSBLK, ""
            case ["blkid", *_more]:
                return (0, f"TYPE=ext4\nUUID={self.uuid}\n", "") if self.uuid else (2, "", "")
            case ["wipefs", *_more]:
                return 0, f"0x438,{self.uuid},,ext4\n" if self.uuid else "", ""
            case ["findfs", source]:
                return (0, "/dev/sdz\n", "") if source == f"UUID={self.uuid}" else (1, "", "unable to resolve")
            case ["findmnt", *_more, file]:
                wrong = 0 if file == str(self.fstab) else self.parse_errors
                return 1, f"{wrong} parse errors, 1 error, 0 warnings\n", ""
            case ["mkfs.ext4", *_more, "-U", uuid, "/dev/sdz"]:
                self.uuid = uuid
            case ["mount", path]:
                sources = [entry.source for entry in parse.parse_fstab(self.fstab.read_text()) if entry.target == path]
                assert sources == [f"UUID={self.uuid}"]
                self.mounted = True
            case _other:
                assert args == ["systemctl", "daemon-reload"]
        return 0, "", ""

    def prepare_disk(self, check_mode=False, **options):
        spec = StorageSpec(str(self.path), device="/dev/sdz", huge_pages="ignore", **options)
        try:
            return module.prepare_disk(self.node, spec, check_mode)
        except TaskError as error:
            return error.result()

    def read_state(self, device="/dev/sdz"):
        return self.node.read_state(StorageSpec(str(self.path), device=str(device)))

    def list_programs_run(self, *names):
        return [args[0] for args in self.commands if args[0] in names]


@pytest.fixture
def machine(tmp_path, monkeypatch):
    return Machine(tmp_path, monkeypatch)


def test_empty_disk_is_prepared_and_a_second_run_changes_nothing(machine):
    result = machine.prepare_disk(directories=("db.kw-0",))
    steps = ["directory", "intent", "filesystem", "fstab", "mount", "directory/db.kw-0"]
    assert result["steps"] == steps and result["changed"]
    line = f"UUID={machine.uuid} {machine.path} ext4 noatime,nofail 0 2\n"
    assert machine.fstab.read_text() == "UUID=SYS / ext4 defaults 0 1\n" + line
    storage = {"mount": str(machine.path), "source": "/dev/sdz", "fstype": "ext4", "uuid": machine.uuid}
    assert storage.items() <= result["storage"].items()
    assert result["diff"]["after"].endswith(f"{machine.path}/db.kw-0: directory 0:0 0755\n")
    machine.commands.clear()
    again = machine.prepare_disk(directories=("db.kw-0",))
    assert (again["changed"], again["steps"], again["msg"]) == (False, [], f"{machine.path}: nothing to do")
    assert machine.list_programs_run("mkfs.ext4", "mount", "findmnt") == []


def test_systemd_is_reloaded_after_a_change_of_fstab(machine, tmp_path):
    (tmp_path / "systemd").mkdir()
    machine.prepare_disk()
    programs = machine.list_programs_run("systemctl", "mkfs.ext4", "mount")
    assert programs == ["systemctl", "mkfs.ext4", "systemctl", "mount"]


def test_check_mode_changes_nothing_on_the_node(machine):
    before = machine.fstab.read_text()
    result = machine.prepare_disk(check_mode=True)
    assert result["steps"] == ["directory", "intent", "filesystem", "fstab", "mount"] and result["changed"]
    assert "would do" in result["msg"]
    assert machine.fstab.read_text() == before and not machine.path.exists() and not machine.uuid
    assert {args[0] for args in machine.commands} <= {"lsblk", "blkid", "wipefs", "findfs"}


@pytest.mark.parametrize("moment", ["findmnt", "mkfs.ext4", "mount"])
def test_next_run_completes_a_killed_node_preparation(machine, moment):
    machine.killed_at = moment
    with pytest.raises(KeyboardInterrupt):
        machine.prepare_disk()
    assert sorted(path.name for path in machine.fstab.parent.iterdir()) == ["data", "fstab"]
    machine.killed_at = ""
    intended = parse.find_planned_fstab_entry(machine.fstab.read_text(), str(machine.path))
    result = machine.prepare_disk()
    assert "reason" not in result and result["steps"][-1] == "mount"
    if moment == "mkfs.ext4":
        assert intended.source == f"UUID={machine.uuid}"
    assert machine.prepare_disk()["changed"] is False


def test_filesystem_created_by_a_killed_run_is_mounted_without_formatting_again(machine):
    machine.prepare_disk()
    uuid, machine.mounted = machine.uuid, False
    text = machine.fstab.read_text()
    machine.fstab.write_text(text.replace(f"UUID={uuid}", f"{parse.INTENT_PREFIX}UUID={uuid}"))
    assert machine.prepare_disk()["steps"] == ["fstab", "mount"] and machine.uuid == uuid
    assert machine.fstab.read_text() == text


def test_uuid_that_a_killed_run_noted_in_fstab_is_resolved_to_its_device(machine):
    intended = parse.FstabEntry(f"UUID={UUID}", str(machine.path), "ext4", ("noatime", "nofail"), 0, 2)
    machine.fstab.write_text(parse.replace_fstab_entry(machine.fstab.read_text(), intended, as_comment=True))
    assert machine.read_state().sources == {"UUID=SYS": None, f"UUID={UUID}": None}
    machine.uuid = UUID
    assert machine.read_state().sources[f"UUID={UUID}"] == "/dev/sdz"


def test_node_state_records_missing_mkfs_unresolved_uuids_and_ambiguous_signatures(machine, monkeypatch):
    monkeypatch.setattr(node, "_find_program", lambda name: None if name == "mkfs.xfs" else name)
    machine.exit_codes = {"blkid": 8, "findfs": 2}
    state = machine.read_state()
    assert (state.tools, state.sources, state.device.ambiguous) == (("mkfs.ext4",), {"UUID=SYS": None}, True)


def test_free_space_is_that_of_the_nearest_existing_directory(tmp_path, monkeypatch):
    monkeypatch.setattr("shutil.disk_usage", lambda path: SimpleNamespace(free={str(tmp_path): 7}[path]))
    assert node._read_free_bytes(str(tmp_path / "a" / "b")) == node._read_free_bytes(str(tmp_path)) == 7


def test_preparation_of_a_disk_makes_directories_and_fstab_readable_whatever_the_umask_is(machine):
    before = os.umask(0o077)
    try:
        assert machine.prepare_disk(directories=("db.kw-0",))["changed"]
        machine.fstab.unlink()
        machine.node._write_fstab("")
    finally:
        os.umask(before)
    modes = [stat.S_IMODE(path.stat().st_mode) for path in (machine.path, machine.path / "db.kw-0", machine.fstab)]
    assert modes == [0o755, 0o755, 0o644]


def test_ownership_step_calls_chown_only_with_the_owner_or_group_that_is_given(machine, monkeypatch):
    changed = []
    monkeypatch.setattr(os, "chown", lambda *how: changed.append(how))
    for options in ({"owner": 7}, {"group": 0}):
        machine.node.apply_host_step(HostStep("ownership", "/x", "", ""), StorageSpec("/x", **options))
    assert changed == [("/x", 7, -1), ("/x", -1, 0)]


def test_disk_that_gets_a_filesystem_after_planning_is_not_formatted(machine, monkeypatch):
    """mkfs.ext4 overwrites existing data if there is no terminal to ask."""
    write = machine.node._write_fstab

    def write_while_somebody_formats(text):
        machine.uuid = "SOMEBODY"
        write(text)

    monkeypatch.setattr(machine.node, "_write_fstab", write_while_somebody_formats)
    result = machine.prepare_disk()
    assert (result["reason"], result["steps"]) == ("device_changed", ["directory", "intent"])
    assert machine.list_programs_run("mkfs.ext4") == []


@pytest.mark.parametrize("has_fstab", [True, False])
def test_invalid_fstab_is_not_written(machine, has_fstab):
    machine.parse_errors = 1
    if not has_fstab:
        machine.fstab.unlink()
    before = has_fstab and machine.fstab.read_text()
    result = machine.prepare_disk()
    assert (result["reason"], result["changed"], result["steps"]) == ("fstab", True, ["directory"])
    assert result["msg"].endswith(": directory.") and (machine.fstab.exists() and machine.fstab.read_text()) == before
    assert machine.list_programs_run("mkfs.ext4") == [] and not list(machine.fstab.parent.glob(".fstab*"))


def test_new_fstab_is_synced_to_disk_before_it_replaces_the_old_one(machine, monkeypatch):
    synced = []
    before = machine.fstab.read_text()
    monkeypatch.setattr(os, "fsync", lambda file: synced.append((os.fstat(file).st_size, machine.fstab.read_text())))
    machine.node._write_fstab("# new\n")
    assert synced == [(6, before)]


def test_warnings_of_the_node_preparation_are_in_the_result(machine, monkeypatch):
    monkeypatch.setattr(node, "is_clock_synchronised", lambda: False)
    assert [line.partition(":")[0] for line in machine.prepare_disk(clock="warn")["warnings"]] == ["clock"]


def test_max_map_count_is_raised_in_the_kernel_and_in_the_sysctl_file(machine):
    assert machine.prepare_disk()["host"]["max_map_count"] == 65530 and not machine.sysctl.exists()
    assert machine.prepare_disk(max_map_count=10_000_000)["steps"] == ["max_map_count"]
    assert (machine.maps.read_text(), machine.sysctl.read_text()) == ("10000000", "vm.max_map_count = 10000000\n")
    assert [machine.prepare_disk(max_map_count=minimum)["steps"] for minimum in (10_000_000, 262144)] == [[], []]
    assert machine.prepare_disk(max_map_count=20_000_000)["host"]["max_map_count"] == 20_000_000
    machine.maps.unlink()  # the kernel has no such setting
    assert machine.prepare_disk(max_map_count=30_000_000)["host"]["max_map_count"] is None


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le"])
def test_fstab_in_utf_16_is_not_changed(machine, encoding):
    before = machine.fstab.read_text().encode(encoding)
    machine.fstab.write_bytes(before)
    result = machine.prepare_disk()
    assert (result["reason"], result["changed"], result["resumable"]) == ("fstab", False, False)
    assert result["msg"].endswith("Nothing was changed.")
    assert machine.fstab.read_bytes() == before


def test_node_preparation_keeps_windows_line_ends_in_fstab(machine):
    before = machine.fstab.read_bytes().replace(b"\n", b"\r\n")
    machine.fstab.write_bytes(before)
    assert machine.prepare_disk()["steps"][-1] == "mount" and machine.fstab.read_bytes().startswith(before)


def test_failed_mount_is_no_error_only_if_systemd_has_mounted_the_same_disk_meanwhile(machine):
    def run_after_systemd(args, **_options):
        machine.mounted |= args[0] == "mount"
        return machine.run(args)

    machine.exit_codes = {"mount": 32}
    result = machine.prepare_disk()
    assert result["reason"] == "command_failed" and "error of mount" in result["msg"]
    machine.node._run_command = run_after_systemd
    assert machine.prepare_disk()["steps"] == ["mount"]
    machine.mounted, machine.mounted_device = False, "8:999"
    assert machine.prepare_disk()["reason"] == "command_failed"


def test_preparation_of_a_disk_changes_the_ownership_after_the_mount(machine):
    machine.prepare_disk()
    machine.mounted = False
    owner, group = os.getuid(), os.getgid()
    assert machine.prepare_disk(owner=owner, group=group, mode=0o700)["steps"] == ["mount", "ownership"]
    assert stat.S_IMODE(machine.path.stat().st_mode) == 0o700


def test_node_preparation_fails_if_a_step_has_no_effect(machine, monkeypatch):
    monkeypatch.setattr(os, "chmod", lambda *_args, **_more: None)
    assert machine.prepare_disk(mode=0o711)["reason"] == "not_settled"


def test_second_preparation_of_a_node_at_the_same_time_is_refused(machine):
    with machine.node.hold_node_lock(), fails_with("locked"), machine.node.hold_node_lock():
        pass
    with machine.node.hold_node_lock():
        pass


def test_reading_the_state_of_a_nodes_disk_refuses_a_file_as_the_device(machine, tmp_path):
    with fails_with("device_kind"):
        machine.read_state(machine.fstab)
    assert machine.read_state(tmp_path / "none").device is None


@pytest.mark.parametrize(
    ("name", "empty", "aside"),
    [
        ("lost+found", True, ""),  # as mkfs leaves it
        ("kaiwudb.kubernetes.archive", False, ""),  # a mount would cover it
        # Put aside where a volume is a mount point, and in no store's way.
        ("kaiwudb.kubernetes.archive", True, "kaiwudb.kubernetes.archive"),
        (".hidden", False, ""),
    ],
)
def test_directory_on_the_host_with_only_lost_and_found_is_read_as_empty(tmp_path, name, empty, aside):
    (tmp_path / name).mkdir()
    state = node._read_path_state(str(tmp_path), aside)
    assert (state.kind, state.empty) == ("directory", empty)


def test_missing_path_file_and_link_are_distinguished(tmp_path):
    (tmp_path / "f").write_text("")
    (tmp_path / "l").symlink_to("d")
    states = [node._read_path_state(str(tmp_path / name)) for name in ("none", "f/x", "f", "l")]
    assert states == [None, None, PathState("file"), PathState("link")]


@pytest.mark.parametrize(
    ("state", "status", "expected"), [(0, 0x2001, True), (5, 0x2041, False), (-1, 0, None), (None, 0, None)]
)
def test_synchronisation_of_the_clock_is_read_from_the_kernel(monkeypatch, state, status, expected):
    assert node.is_clock_synchronised() in (True, False, None)

    def adjtimex(buffer):
        assert not any(buffer.raw)  # otherwise the kernel would set the clock
        struct.pack_into("i", buffer, 5 * ctypes.sizeof(ctypes.c_long), status)
        return state

    library = SimpleNamespace() if state is None else SimpleNamespace(adjtimex=adjtimex)
    monkeypatch.setattr("ctypes.CDLL", lambda *_name, **_how: library)
    assert node.is_clock_synchronised() is expected


def test_options_for_the_preparation_of_a_disk_accept_owner_and_group_by_name_or_number():
    params = {name: option.get("default") for name, option in module.ARGUMENTS.items()}
    given = {"owner": "root", "group": "0", "device": "/dev/sdz", "mount_options": [" noatime"], "min_free": "1Ki"}
    assert module.parse_storage_spec(params | given) == StorageSpec(
        "/var/lib/kaiwudb", "/dev/sdz", mount_options=("noatime",), owner=0, group=0, min_free=1024
    )
    for option, value in (("owner", "nobody-of-that-name"), ("path", "/etc")):
        with refuses_option(option):
            module.parse_storage_spec(params | {option: value})
