# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The encrypted identity in a backup."""

from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.identity_secrets import refuse_short_key

from tests.support.failures import fails_with, refuses_option
from tests.tools.interface import RELEASED

KEY = "a key with enough 字符 in it"
SAVED = identity.Identity({"ca": {"ca.key": "s3cret"}}, {"ann": "\\x24"}, [{"name": "a.token", "value": "s3cret"}])


def test_identity_is_opened_only_by_its_key(directory):
    assert identity.read_identity(directory, "a/b", KEY) is None
    identity.write_identity(directory, "a/b", SAVED, KEY)
    assert identity.read_identity(directory, "a/b", KEY) == SAVED
    with fails_with("wrong_key", "does not open a/b/identity.vault"):
        identity.read_identity(directory, "a/b", KEY.upper())


@pytest.mark.parametrize("length", [0, 30, -5])
def test_truncated_identity_is_refused(directory, length):
    identity.write_identity(directory, "a/b", SAVED, KEY)
    file = Path(directory.url, "a/b", identity.FILE)
    file.write_bytes(file.read_bytes()[:length])
    with fails_with("wrong_key", "damaged"):
        identity.read_identity(directory, "a/b", KEY)


def test_short_key_is_refused_without_repeating_it():
    with refuses_option("key") as error:
        refuse_short_key("key", "s3cret")
    assert "s3cret" not in str(error.value)


def test_identity_in_format_1_is_opened():
    assert identity.read_identity(Directory(str(RELEASED)), "1.3.0-3316a73", KEY) == SAVED
