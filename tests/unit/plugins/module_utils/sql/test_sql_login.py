# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Certificates of a cluster for a login over SQL."""

from __future__ import annotations

import stat
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.login import add_certificate_files_to_login
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login

FILES = {"ca.crt": "CA", "client.root.crt": "CERT", "client.root.key": "KEY", "node.key": "SECRET"}


@pytest.mark.parametrize(
    ("login", "written"),
    [
        (Login(), {"tls_ca": "CA", "tls_cert": "CERT", "tls_key": "KEY"}),
        (Login(user="app"), {"tls_ca": "CA"}),
        (Login(tls_ca="/own"), {"tls_cert": "CERT", "tls_key": "KEY"}),
    ],
)
def test_every_login_gets_the_ca_and_only_root_gets_the_client_certificate(
    login: Login, written: dict[str, str]
) -> None:
    with add_certificate_files_to_login(login, FILES) as completed:
        options = ("tls_ca", "tls_cert", "tls_key")
        paths = {name: Path(path) for name in options if (path := getattr(completed, name)) != getattr(login, name)}
        assert {name: path.read_text() for name, path in paths.items()} == written
        assert {stat.S_IMODE(path.stat().st_mode) for path in paths.values()} == {0o600}
        verified = ("verify-full", "localhost") if "tls_ca" in written else (login.tls_mode, login.tls_name)
        assert (completed.tls_mode, completed.tls_name) == verified
    assert not any(path.exists() for path in paths.values())
