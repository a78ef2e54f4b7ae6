# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan that prepares a node's disk: its steps, valid options, and unsuitable devices, paths and file systems.

No disk is needed.
"""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.options import (
    StorageSpec,
    parse_bytes,
    parse_optional_file_mode,
    refuse_invalid_spec,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.parse import (
    BlockDevice,
    DiskSignature,
    Mount,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.plan import plan_storage
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.state import Device, HostState, PathState

from tests.support.failures import fails_with, refuses_option

GIB = 1024**3
PATH = "/data/kaiwudb"
NAME = "/dev/disk/by-id/nvme-1"
ROOT = Mount("/", "/dev/vda", "ext4", "254:0")
MOUNTED = Mount(PATH, "/dev/sdb", "ext4", "8:16")
BLANK = Device("/dev/sdb", BlockDevice("8:16", "disk", 100 * GIB, False))
EXT4 = replace(BLANK, signatures=(DiskSignature("ext4", "0x438", "OLD", "orders"),), fstype="ext4", uuid="OLD")
LINE = f"UUID=OLD {PATH} ext4 noatime,nofail 0 2\n"
INTENT = f"# kaiwudb_host_storage makes: {LINE}"
SYSTEM = "UUID=SYS / ext4 defaults 0 1\n"
EMPTY, FULL = PathState("directory"), PathState("directory", empty=False)
FORMAT_AND_MOUNT = ["filesystem", "fstab", "mount"]


def disk_spec(**options):
    return StorageSpec(**{"path": PATH, "device": NAME, **options})


def host_state(**facts):
    usual = {
        "mounts": (ROOT,),
        "fstab": SYSTEM,
        "path": None,
        "real_path": PATH,
        "free": 50 * GIB,
        "device": BLANK,
        "children": {},
        "sources": {"UUID=SYS": "/dev/vda"},
        "tools": ("mkfs.ext4", "mkfs.xfs"),
        "huge_pages": "madvise",
        "synchronised": True,
        "max_map_count": None,
    }
    return HostState(**{**usual, **facts})


def prepared_state(**facts):
    """Return the state of a node after a run."""
    usual = {
        "mounts": (ROOT, MOUNTED),
        "fstab": SYSTEM + LINE,
        "path": EMPTY,
        "device": replace(EXT4, busy=True),
        "sources": {"UUID=SYS": "/dev/vda", "UUID=OLD": "/dev/sdb"},
    }
    return host_state(**{**usual, **facts})


def unmounted_state(**facts):
    return prepared_state(mounts=(ROOT,), **{"device": EXT4, **facts})


def plan_disk(state, **options):
    return plan_storage(disk_spec(**options), state, "NEW")


def step_ids(state, **options):
    return [step.id for step in plan_disk(state, **options).steps]


def check_refusal(state, reason, option, value="", **options):
    """Check that the plan is refused because of an option, and that the message has a value."""
    with fails_with(reason, value, option=option, resumable=False) as error:
        plan_disk(state, **options)
    assert str(error.value).startswith(f"{option}: ")


# ---- a device of its own


def test_filesystem_and_mount_options_are_respected():
    plan = plan_disk(host_state(path=EMPTY), fstype="xfs", mount_options=("defaults", "discard"))
    assert [step.id for step in plan.steps] == ["intent", *FORMAT_AND_MOUNT]
    assert plan.steps[1].entry.format_line() == f"UUID=NEW {PATH} xfs discard,nofail 0 0"


def test_ownership_of_a_new_filesystem_is_changed_if_requested():
    found = step_ids(host_state(), owner=1000, mode=0o750, new_directories=("db.kw-0",))
    assert found[5:] == ["ownership", "directory/db.kw-0", "ownership/db.kw-0"]
    assert step_ids(host_state(), owner=0, group=0, mode=0o755)[5:] == []
    hidden = host_state(path=replace(EMPTY, uid=1000), children={"a": EMPTY})  # the mount hides the old directory
    found = step_ids(hidden, owner=1000, new_directories=("a",))
    assert found[4:] == ["ownership", "directory/a", "ownership/a"]


def test_plan_for_a_disk_has_no_step_while_its_volumes_are_in_use():
    """While pods run, the kubelet mounts directories of the device elsewhere, and the path is not empty."""
    bound = replace(MOUNTED, target="/var/lib/kubelet/pods/1/volumes/kubernetes.io~local-volume/db.kw-0")
    state = prepared_state(mounts=(ROOT, MOUNTED, bound), path=FULL, children={"db.kw-0": FULL})
    assert step_ids(state, directories=("db.kw-0",)) == []


@pytest.mark.parametrize(
    ("sources", "steps", "uuid"),
    [
        ({}, FORMAT_AND_MOUNT, "OLD"),
        ({"UUID=OLD": "/dev/sdb"}, FORMAT_AND_MOUNT, "OLD"),
        ({"UUID=OLD": "/dev/sdc"}, ["intent", *FORMAT_AND_MOUNT], "NEW"),  # with one UUID, either could be mounted
    ],
)
def test_uuid_that_a_killed_run_recorded_is_reused_unless_another_device_has_it(sources, steps, uuid):
    plan = plan_disk(host_state(fstab=SYSTEM + INTENT, path=EMPTY, sources=sources))
    assert [step.id for step in plan.steps] == steps
    assert {step.entry.source for step in plan.steps if step.entry} == {f"UUID={uuid}"}


def test_plan_for_a_disk_with_a_new_filesystem_has_only_the_steps_that_a_killed_run_left():
    assert step_ids(unmounted_state(fstab=SYSTEM + INTENT)) == ["fstab", "mount"]
    assert step_ids(unmounted_state()) == ["mount"]
    assert step_ids(unmounted_state(), owner=7, directories=("a",)) == ["mount"]
    assert step_ids(unmounted_state(path=None)) == ["directory", "mount"]
    assert step_ids(unmounted_state(sources={})) == ["mount"]
    labelled = unmounted_state(fstab=LINE.replace("UUID=OLD", "LABEL=orders"), sources={"LABEL=orders": "/dev/sdb"})
    assert step_ids(labelled) == ["mount"]


@pytest.mark.parametrize(
    ("line", "options", "wanted"),
    [
        ("", None, LINE.strip()),
        (f"/dev/sdb {PATH} ext4 noatime,nofail 0 2", None, LINE.strip()),
        (f"LABEL=orders {PATH} ext4 noatime,nofail 0 2", None, None),
        (f"/dev/disk/by-id/nvme-1 {PATH} auto nofail,discard 0 0", None, None),
        (f"UUID=OLD {PATH} ext4 defaults,discard 1 0", None, f"UUID=OLD {PATH} ext4 discard,nofail 1 0"),
        (f"UUID=OLD {PATH} ext4 nofail,noatime 0 2", ("noatime",), None),
        (f"UUID=OLD {PATH} ext4 discard,nofail 0 2", ("noatime",), LINE.strip()),
    ],
)
def test_fstab_line_of_a_mounted_device_is_added_kept_or_corrected(line, options, wanted):
    names = dict.fromkeys(("/dev/sdb", "LABEL=orders", "/dev/disk/by-id/nvme-1", "UUID=OLD"), "/dev/sdb")
    plan = plan_disk(prepared_state(fstab=f"{line}\n", sources=names), mount_options=options)
    assert [step.entry.format_line() for step in plan.steps] == ([wanted] if wanted else [])


# ---- refusals about the device


@pytest.mark.parametrize(
    ("device", "reason", "cause"),
    [
        (None, "device_missing", NAME),
        (EXT4, "device_signature", "ext4 (at 0x438, UUID OLD, label orders)"),
        (replace(BLANK, signatures=(DiskSignature("gpt", "0x200"), DiskSignature("PMBR", "0x1fe"))), "device_signature", "gpt (at 0x200), PMBR (at 0x1fe)"),
        (replace(BLANK, fstype="xfs", uuid="X"), "device_signature", "xfs"),
        (replace(BLANK, ambiguous=True), "device_signature", "format"),
        (replace(BLANK, swap=True), "device_in_use", "swapoff"),
        (replace(BLANK, holders=("dm-0", "md0")), "device_in_use", "dm-0, md0"),
        (replace(BLANK, busy=True), "device_in_use", "program"),
        (replace(BLANK, block=BlockDevice("8:16", "disk", GIB, False, ("sdb1 (part)",))), "device_in_use", "sdb1 (part)"),
        (replace(BLANK, block=BlockDevice("8:16", "disk", GIB, True)), "device_read_only", f"{NAME} (/dev/sdb)"),
        (replace(BLANK, block=BlockDevice("8:16", "disk", 1024**2, False)), "device_too_small", "16.0 MiB"),
    ],
)  # fmt: skip
def test_missing_or_used_device_is_refused_with_the_cause(device, reason, cause):
    check_refusal(host_state(device=device), reason, "device", cause)


def test_device_of_the_minimum_size_is_formatted():
    smallest = replace(BLANK, block=BlockDevice("8:16", "disk", 16 * 1024**2, False))
    assert "filesystem" in step_ids(host_state(device=smallest))


def test_unknown_filesystem_on_the_device_is_refused():
    others = (INTENT.replace("OLD", "OTHER"), INTENT.replace(PATH, "/data/other"), LINE.replace("OLD", "OTHER"))
    for fstab in ("", *others):
        check_refusal(unmounted_state(fstab=fstab), "device_signature", "device")
    twice = replace(EXT4, signatures=(*EXT4.signatures, DiskSignature("LVM2_member", "0x218")))
    check_refusal(unmounted_state(device=twice), "device_signature", "device")
    check_refusal(unmounted_state(device=replace(EXT4, ambiguous=True)), "device_signature", "device")


def test_device_mounted_elsewhere_is_refused():
    elsewhere = (ROOT, replace(MOUNTED, target="/mnt"))
    for state in (prepared_state(mounts=elsewhere), host_state(mounts=elsewhere)):
        check_refusal(state, "device_mounted", "device", "/mnt")


def test_device_that_fstab_mounts_elsewhere_is_refused():
    for source in ("UUID=OLD", "LABEL=orders"):
        elsewhere = unmounted_state(fstab=f"{source} /mnt ext4 defaults 0 0\n", sources={source: "/dev/sdb"})
        check_refusal(elsewhere, "fstab", "device")
        check_refusal(replace(elsewhere, mounts=(ROOT, MOUNTED)), "fstab", "device")


def test_plan_for_a_disk_is_refused_with_the_package_of_a_missing_mkfs_program():
    check_refusal(host_state(tools=("mkfs.ext4",)), "no_tool", "fstype", "xfsprogs", fstype="xfs")
    assert step_ids(unmounted_state(tools=())) == ["mount"]


# ---- refusals about the path


def test_path_with_another_mounted_device_is_refused():
    other = replace(MOUNTED, source="/dev/sdc", number="8:32")
    for mounts in ((ROOT, other), (ROOT, MOUNTED, other)):
        check_refusal(prepared_state(mounts=mounts), "other_mount", "path", "/dev/sdc")


def test_path_for_which_fstab_lists_another_device_is_refused():
    state = host_state(fstab=LINE, sources={"UUID=OLD": "/dev/sdc"})
    check_refusal(state, "fstab", "path", "UUID=OLD (/dev/sdc)")
    gone = host_state(fstab=LINE, sources={"UUID=OLD": None})
    check_refusal(gone, "fstab", "path", "empty")
    mounted = prepared_state(fstab=LINE.replace("OLD", "GONE"), sources={"UUID=GONE": None})
    check_refusal(mounted, "fstab", "path")
    check_refusal(prepared_state(fstab=LINE + LINE), "fstab", "path")


def test_existing_filesystem_of_another_type_is_refused():
    for state in (prepared_state(), unmounted_state(), unmounted_state(fstab=INTENT)):
        check_refusal(state, "other_filesystem", "fstype", fstype="xfs")


def test_mount_over_a_directory_with_files_is_refused():
    for state in (host_state(path=FULL), unmounted_state(path=FULL)):
        check_refusal(state, "path_not_empty", "path")


def test_host_storage_plan_refuses_a_path_that_is_no_directory():
    check_refusal(host_state(path=PathState("file")), "path_kind", "path")
    check_refusal(host_state(real_path="/mnt/big"), "path_kind", "path", "/mnt/big", device=None)


def test_disk_plan_refuses_a_path_whose_disk_is_in_fstab_but_not_mounted():
    check_refusal(host_state(fstab=LINE, path=EMPTY), "not_mounted", "path", "UUID=OLD", device=None)


@pytest.mark.parametrize(
    ("state", "options"),
    [(host_state(), {"device": None, "new_directories": ("db.kw-0",)}), (host_state(), {}), (prepared_state(), {})],
)
def test_path_below_an_unmounted_disk_is_refused(state, options):
    """With nofail a node starts without the disk, and new directories would be on the system disk."""
    above = "UUID=BIG /data/ ext4 noatime,nofail 0 2\n"
    away = replace(state, fstab=state.fstab + above)
    check_refusal(away, "not_mounted", "path", "UUID=BIG", **options)
    back = replace(away, mounts=(ROOT, Mount("/data", "/dev/sdc", "ext4", "8:32"), *state.mounts[1:]))
    unasked = replace(state, fstab=state.fstab + above.replace("nofail", "noauto"))
    assert step_ids(back, **options) == step_ids(unasked, **options) == step_ids(state, **options)


def test_unmounted_disk_that_is_not_above_the_path_does_not_matter():
    for target in ("/data/kaiwudb/db.kw-0", "/data/kai", "none", "/"):
        state = host_state(fstab=f"UUID=SYS {target} ext4 defaults 0 1\n", mounts=())
        assert step_ids(state, device=None) == ["directory"]


# ---- without a device


def test_path_without_a_device_is_created_and_gets_its_owner_and_mode():
    assert step_ids(host_state(), device=None) == ["directory"]
    steps = ["directory", "ownership", "directory/a", "ownership/a"]
    assert step_ids(host_state(), device=None, mode=0o700, directories=("a",)) == steps
    state = host_state(path=replace(FULL, uid=5), children={"a": EMPTY})
    assert step_ids(state, device=None, directories=("a",)) == []
    assert step_ids(state, device=None, owner=0, directories=("a",)) == ["ownership"]
    assert step_ids(host_state(path=EMPTY), device=None, owner=0, group=0, mode=0o755) == []


def test_host_storage_plan_warns_of_a_path_on_nfs_and_refuses_one_on_tmpfs():
    nfs = Mount("/data", "nas:/x", "nfs4", "0:60")
    (warning,) = plan_disk(host_state(mounts=(ROOT, nfs)), device=None).warnings
    assert warning.startswith("path: ") and "nfs4" in warning
    in_memory = host_state(mounts=(ROOT, replace(nfs, fstype="tmpfs")))
    check_refusal(in_memory, "volatile", "path", device=None)
    check_refusal(host_state(), "other_filesystem", "fstype", device=None, fstype="xfs")
    assert step_ids(host_state(), device=None, fstype="ext4") == ["directory"]
    beside = Mount("/data/kaiwudb-old", "tmpfs", "tmpfs", "0:61")
    assert step_ids(host_state(mounts=(ROOT, beside)), device=None) == ["directory"]


JOURNAL = {"mount_options": ("data=journal", "nofail")}
ORDERED = {"ext4_options": ("rw", "data=ordered")}


@pytest.mark.parametrize(
    ("state", "options", "words"),
    [
        (host_state(**ORDERED), JOURNAL | {"device": None}, ["tune2fs -o journal_data /dev/vda"]),
        (host_state(ext4_options=("data=journal",)), JOURNAL | {"device": None}, []),
        (host_state(**ORDERED), {"device": None, "mount_options": ("noatime",)}, ["not mounted with noatime"]),
        (host_state(kernel="4.19.90"), JOURNAL | {"device": None}, ["Linux 5.10", "change that mount yourself"]),
        (host_state(kernel="5.9.16"), JOURNAL, ["Linux 5.10"]),
        (host_state(kernel="5.10.0-60.oe2203"), JOURNAL, []),
        (host_state(kernel="3.10.0", ext4_options=("data=journal",)), {}, []),
        (prepared_state(kernel="3.10.0", ext4_options=("data=journal",)), {}, ["Linux 5.10"]),
        (prepared_state(**ORDERED), JOURNAL, ["Reboot"]),
    ],
)
def test_host_storage_plan_warns_of_mount_options_that_are_unused_or_unsafe(state, options, words):
    warnings = plan_disk(state, **options).warnings
    assert len(warnings) == len(words)
    assert all(word in warning for word, warning in zip(words, warnings, strict=True))


# ---- directories of volumes, space, the node


def test_disk_preparation_is_refused_if_a_new_directory_is_not_empty_or_a_directory_is_a_link():
    full = prepared_state(children={"a": FULL})
    check_refusal(full, "directory_not_empty", "new_directories", new_directories=("a",))
    assert step_ids(full, directories=("a",)) == []
    check_refusal(full, "directory_not_empty", "new_directories", directories=("a",), new_directories=("a",))
    assert step_ids(prepared_state(children={"a": EMPTY}), new_directories=("a",)) == []
    linked = prepared_state(children={"a": PathState("link")})
    check_refusal(linked, "path_kind", "directories", directories=("a",))


def test_disk_plan_refuses_too_little_space_for_new_directories_and_otherwise_only_warns():
    check_refusal(host_state(), "too_small", "min_free", "100.0 GiB free", min_free=200 * GIB)
    assert step_ids(host_state(), min_free=100 * GIB)[0] == "directory"
    check_refusal(prepared_state(), "too_small", "min_free", min_free=60 * GIB, new_directories=("a",))
    plan = plan_disk(prepared_state(), min_free=60 * GIB, owner=3)
    assert [step.id for step in plan.steps] == ["ownership"]
    assert plan.warnings[0].startswith("min_free: ") and "50.0 GiB" in plan.warnings[0]
    check_refusal(host_state(), "too_small", "min_free", device=None, min_free=60 * GIB)
    assert step_ids(unmounted_state(), min_free=60 * GIB) == ["mount"]


@pytest.mark.parametrize(
    ("reason", "facts", "name", "finding"),
    [
        ("huge_pages", {"huge_pages": "always"}, "transparent_hugepages", "'always'"),
        ("clock", {"synchronised": False}, "clock", "says"),
        ("clock", {"synchronised": None}, "clock", "whether"),
    ],
)
def test_plan_for_a_disk_warns_of_huge_pages_and_clock_or_refuses_as_requested(reason, facts, name, finding):
    (warning,) = plan_disk(prepared_state(**facts)).warnings
    assert warning.startswith(f"{name}: ") and finding in warning
    assert plan_disk(prepared_state(**facts), **{reason: "ignore"}).warnings == ()
    check_refusal(prepared_state(**facts), reason, name, **{reason: "fail"})
    assert plan_disk(prepared_state(), **{reason: "fail"}).steps == ()


# ---- input


@pytest.mark.parametrize(
    ("options", "option"),
    [
        *(({"path": path}, "path") for path in ("data", "/data/", "/data/../etc", "/", "//data", "/var/lib", "/etc/x", "/tmp/x", "/var/lib/kubelet/x")),
        ({"device": "sdb"}, "device"),
        *(({"directories": (name,)}, "directories") for name in ("", "..", "a/b", ".x", "a b")),
        ({"new_directories": ("a/b",)}, "new_directories"),
        *(({"max_map_count": number}, "max_map_count") for number in (-1, 0, 1000, 2**31)),
        *(({"mount_options": (word,)}, "mount_options") for word in ("", "a b", "noauto", "ro", "a#b")),
    ],
)  # fmt: skip
def test_invalid_host_storage_option_is_refused_by_name(options, option):
    with refuses_option(option):
        refuse_invalid_spec(disk_spec(**options))


def test_valid_host_storage_options_are_accepted():
    options = ("noatime", "x-systemd.device-timeout=5s")
    for path in ("/data", "/var/lib/kaiwudb", "/mnt/disk1", "/tmpfs"):
        refuse_invalid_spec(disk_spec(path=path, directories=("db.kw-0", "a_b"), mount_options=options))
    refuse_invalid_spec(disk_spec(max_map_count=65530))


def test_options_min_free_and_mode_of_a_disk_preparation_are_parsed_or_refused():
    assert [parse_bytes("min_free", size) for size in ("1.5Gi", "0", "")] == [3 * GIB // 2, 0, None]
    assert parse_optional_file_mode("0750") == 0o750 and parse_optional_file_mode(None) is None
    for bad in ("750", "488", "0800", "u=rwx", "00750"):
        with refuses_option("mode"):
            parse_optional_file_mode(bad)
    for bad in ("much", "-1"):
        with refuses_option("min_free"):
            parse_bytes("min_free", bad)
