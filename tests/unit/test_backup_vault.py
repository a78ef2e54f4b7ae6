# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The encryption in backups, compared with Ansible's own vault, which ansible-test hides from tests of module_utils."""

import sys

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import vault

KEY = "a key with enough 字符 in it"
ANSIBLE = VaultLib([("default", VaultSecret(KEY.encode()))])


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
