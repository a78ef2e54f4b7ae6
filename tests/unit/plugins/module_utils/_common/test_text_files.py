# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Decoding of text files."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.text_files import decode_text, read_text_file

TEXT = "-- 订单 é\r\nSELECT 'a\n';\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-32"])
def test_text_with_a_byte_order_mark_is_decoded(encoding):
    assert decode_text(TEXT.encode(encoding)) == TEXT
    assert decode_text("\ufeff".encode("utf-16-be") + TEXT.encode("utf-16-be")) == TEXT
    assert decode_text(b"-- a\rselect 1\r") == "-- a\nselect 1\n"


@pytest.mark.parametrize(
    ("data", "position", "probably"),
    [
        ("-- 1\n-- 订单编号\n".encode("gbk"), "line 2, column 4", "GBK"),
        ("select 'Köln, Straße'".encode("cp1252"), "line 1, column 10", "Windows-1252"),
        ("-- 是 a 否".encode("gbk"), "line 1, column 4", "GBK"),
        ("Größe für Köln".encode("cp1252"), "line 1, column 3", "Windows-1252"),  # also valid in GBK
        ("Größe für".encode("cp1252"), "line 1, column 3", "Windows-1252"),
        (b"\x89PN\0", "line 1, column 1", "binary"),
        (b"select '\x80\xff'", "line 1, column 9", "Windows-1252"),  # no text in GBK at all
        ("select 1".encode("utf-16-le"), "", "UTF-16 without"),
        (b"\x30\x82\x03\x10\x00\x00", "line 1, column 2", "DER or PKCS #12"),
        (b"\xff\xfea\x00\x00\xd8b\x00", "line 1, column 2", "UTF-16-LE"),
    ],
)
def test_undecodable_text_is_refused_with_its_position_and_probable_format(data, position, probably):
    with pytest.raises(ValueError, match=probably) as error:
        decode_text(data)
    assert position in str(error.value)


def test_too_large_text_file_is_refused_before_it_is_read(tmp_path):
    (tmp_path / "a.sql").write_bytes(b"x" * 2_000_001)
    assert read_text_file(str(tmp_path / "a.sql"), 2_000_001)
    with pytest.raises(ValueError, match=r"has 2 MB.* 1 MB"):
        read_text_file(str(tmp_path / "a.sql"), 10**6)
