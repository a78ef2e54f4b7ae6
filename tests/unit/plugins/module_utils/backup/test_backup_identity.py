# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The encrypted identity in a backup, compared with Ansible's own vault."""

import sys
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import identity, vault
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with, refuses_option

KEY = "a key with enough 字符 in it"
ANSIBLE = VaultLib([("default", VaultSecret(KEY.encode()))])
SAVED = identity.Identity({"ca": {"ca.key": "s3cret"}}, {"ann": "\\x24"}, [{"name": "a.token", "value": "s3cret"}])


@pytest.mark.parametrize("size", [0, 1, 15, 16, 17, 100_000])
@pytest.mark.parametrize("where", ["beside Ansible", "in a backup pod"])
def test_ansible_opens_our_vaults_and_we_open_its(size, where, monkeypatch):
    content = bytes(number % 251 for number in range(size))
    theirs = ANSIBLE.encrypt(content)
    with monkeypatch.context() as patch:
        if where == "in a backup pod":
            patch.setitem(sys.modules, "cryptography.hazmat.primitives.ciphers", None)
        ours = vault.encrypt(content, f"{KEY}\n")
        assert vault.decrypt(theirs, KEY) == content
    assert ANSIBLE.decrypt(ours) == content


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
        identity.refuse_short_key("key", "s3cret")
    assert "s3cret" not in str(error.value)
