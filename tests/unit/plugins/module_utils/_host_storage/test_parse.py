# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsing of recorded output of Linux tools (Debian 12, util-linux 2.38.1), and editing the text of fstab."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage import parse
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._host_storage.parse import (
    BlockDevice,
    FstabEntry,
    Mount,
)

LSBLK_GPT = """{
   "blockdevices": [
      {
         "name": "loop0",
         "maj:min": "7:0",
         "type": "loop",
         "size": 67108864,
         "ro": false,
         "children": [
            {
               "name": "loop0p1",
               "maj:min": "259:0",
               "type": "part",
               "size": 33554432,
               "ro": false
            }
         ]
      }
   ]
}
"""
BLKID_EXT4 = """DEVNAME=/dev/loop1
LABEL=my,\\ data
UUID=84e2f152-823d-4b44-b066-74f6136e4890
VERSION=1.0
BLOCK_SIZE=1024
TYPE=ext4
USAGE=filesystem
"""
MOUNTINFO = """1501 1400 254:0 / / rw,relatime - ext4 /dev/vda rw
1517 1501 7:1 / /mnt/a\\040b rw,relatime shared:3 master:1 - ext4 /dev/loop1 rw
1518 1501 0:52 / /mnt/x rw,nosuid - tmpfs tmpfs rw,size=65536k
"""
FSTAB = """# /etc/fstab: static file system information.

UUID=1111 / ext4 errors=remount-ro 0 1
UUID=2222\t/data/a\\040b/\txfs\tnoatime
broken
/dev/sdz none swap sw x y
"""


def test_device_and_its_partitions_are_read_from_lsblk():
    assert parse.parse_lsblk(LSBLK_GPT) == BlockDevice("7:0", "loop", 67108864, False, ("loop0p1 (part)",))
    assert parse.parse_lsblk(LSBLK_GPT.replace("false", "true")).read_only


def test_output_of_old_lsblk_with_numbers_as_strings_is_parsed():
    text = (
        '{"blockdevices": [{"name": "sdb", "maj:min": "8:16 ", "type": "disk", "size": "64", "ro": "1", '
        '"children": [{"name": "a", "type": "lvm", "children": [{"name": "b", "type": "crypt"}]}]}]}'
    )
    assert parse.parse_lsblk(text) == BlockDevice("8:16", "disk", 64, True, ("a (lvm)", "b (crypt)"))
    assert not parse.parse_lsblk(text.replace('"ro": "1"', '"ro": "0"')).read_only


@pytest.mark.parametrize("text", ["{}", '{"blockdevices": []}', ""])
def test_output_of_lsblk_without_a_device_is_refused(text):
    with pytest.raises(ValueError):
        parse.parse_lsblk(text)


def test_type_uuid_and_label_are_read_from_blkid():
    found = parse.parse_blkid(BLKID_EXT4)
    assert (found["TYPE"], found["UUID"][:8], found["LABEL"]) == ("ext4", "84e2f152", "my, data")
    assert parse.parse_blkid("") == {}
    assert "TYPE" not in parse.parse_blkid("DEVNAME=/dev/loop0\nPTUUID=c84597e7\nPTTYPE=gpt\n")


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("0x438,84e2f152,my,\\x20data,ext4\n", ["ext4 (at 0x438, UUID 84e2f152, label my, data)"]),
        ("0x200,,,gpt\n0x3fffe00,,,gpt\n0x1fe,,,PMBR\n", ["gpt (at 0x200)", "gpt (at 0x3fffe00)", "PMBR (at 0x1fe)"]),
        ("# offset,uuid,label,type\n0x218,cNpzi7,,LVM2_member\n", ["LVM2_member (at 0x218, UUID cNpzi7)"]),
        ("0xff6,5f66c57b,,swap\n", ["swap (at 0xff6, UUID 5f66c57b)"]),
        ("0x200,,gpt\n", ["gpt (at 0x200)"]),
        ("strange\n", ["something (at strange)"]),
        ("", []),
    ],
)
def test_signatures_are_read_from_wipefs(text, found):
    assert [str(signature) for signature in parse.parse_wipefs(text)] == found


def test_mounts_are_read_from_mountinfo():
    assert parse.parse_mountinfo(MOUNTINFO) == (
        Mount("/", "/dev/vda", "ext4", "254:0", ("rw", "relatime")),
        Mount("/mnt/a b", "/dev/loop1", "ext4", "7:1", ("rw", "relatime")),
        Mount("/mnt/x", "tmpfs", "tmpfs", "0:52", ("rw", "nosuid")),
    )
    assert parse.parse_mountinfo("nonsense\n1 0 254:0 / / rw\n") == ()
    assert parse.parse_mountinfo("1 0 254:0 / / rw - ext4 vda") == (Mount("/", "vda", "ext4", "254:0", ("rw",)),)


def test_swap_devices_are_read_from_proc_swaps():
    text = "Filename\t\t\t\tType\t\tSize\tUsed\tPriority\n/dev/sdc2                               partition\t1048572\t0\t-2\n\n"
    assert parse.parse_swaps(text) == ("/dev/sdc2",) and parse.parse_swaps("") == ()


def test_valid_lines_of_fstab_are_read():
    assert parse.parse_fstab(FSTAB) == (
        FstabEntry("UUID=1111", "/", "ext4", ("errors=remount-ro",), 0, 1),
        FstabEntry("UUID=2222", "/data/a b", "xfs", ("noatime",), 0, 0),
        FstabEntry("/dev/sdz", "none", "swap", ("sw",), 0, 0),
    )


def test_fstab_text_keeps_all_other_lines_when_an_entry_is_added_or_replaced():
    entry = FstabEntry("UUID=3", "/data/new one", "ext4", ("noatime", "nofail"), 0, 2)
    line = "UUID=3 /data/new\\040one ext4 noatime,nofail 0 2\n"
    assert parse.replace_fstab_entry(FSTAB, entry) == FSTAB + line
    assert parse.replace_fstab_entry("UUID=1 / ext4 defaults 0 1", entry) == "UUID=1 / ext4 defaults 0 1\n" + line
    assert parse.replace_fstab_entry("", entry) == line
    assert parse.replace_fstab_entry(FSTAB + line, entry) == FSTAB + line
    other = FstabEntry("UUID=4", "/data/a b", "xfs", ("nofail",))
    replaced = FSTAB.replace("UUID=2222\t/data/a\\040b/\txfs\tnoatime", "UUID=4 /data/a\\040b xfs nofail 0 0")
    assert parse.replace_fstab_entry(FSTAB, other) == replaced


def test_fstab_is_parsed_only_at_spaces_tabs_and_line_feeds_and_its_other_lines_are_kept():
    """Like mount, the parser separates only at spaces, tabs and line feeds. All other lines stay the same, byte for byte."""
    text = "# disks\x0cof the team\r\nUUID=1 / ext4 defaults 0 1\r\nUUID=2 /data/a\u00a0b ext4 defaults 0 2\r\n"
    assert [(entry.target, entry.passno) for entry in parse.parse_fstab(text)] == [("/", 1), ("/data/a\u00a0b", 2)]
    entry = FstabEntry("UUID=3", "/data/new", "ext4", ("nofail",), 0, 2)
    assert parse.replace_fstab_entry(text, entry) == text + entry.format_line() + "\n"
    assert parse.parse_mountinfo("2 1 7:1 / /data/a\u00a0b rw - ext4 /dev/loop1 rw\n")[0].target == "/data/a\u00a0b"


def test_planned_fstab_entry_is_a_comment_that_is_parsed_back_and_later_replaced():
    entry = FstabEntry("UUID=3", "/data", "ext4", ("nofail",), 0, 2)
    with_intent = parse.replace_fstab_entry(FSTAB, entry, as_comment=True)
    assert with_intent == FSTAB + "# kaiwudb_host_storage makes: UUID=3 /data ext4 nofail 0 2\n"
    assert parse.parse_fstab(with_intent) == parse.parse_fstab(FSTAB)
    assert parse.find_planned_fstab_entry(with_intent, "/data") == entry
    assert parse.find_planned_fstab_entry(with_intent, "/other") is None
    assert parse.find_planned_fstab_entry(FSTAB, "/data") is None
    assert parse.replace_fstab_entry(with_intent, entry) == FSTAB + entry.format_line() + "\n"


def test_current_setting_of_huge_pages_is_read():
    assert [parse.parse_huge_pages_setting(text) for text in ("always [madvise] never\n", "")] == ["madvise", ""]


def test_parse_errors_of_findmnt_are_counted():
    text = (
        "findmnt: /tmp/fstab: parse error at line 2 -- ignored\n/data\n   [E] unreachable on boot required source: UUID=1\n\n"
        "1 parse error, 1 error, 0 warnings\n"
    )
    assert parse.parse_findmnt_error_count(text) == 1
    assert parse.parse_findmnt_error_count("\n0 parse errors, 1 error, 0 warnings\n") == 0
    assert parse.parse_findmnt_error_count("Success, no errors or warnings detected\n") == 0
