# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Logins over SQL: the cluster's certificates, and the choice of a pod."""

import stat
from base64 import b64encode
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import login as login_module
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.login import add_certificate_files_to_login
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import DatabasePod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login

from tests.support.failures import fails_with

FILES = {"ca.crt": "CA", "client.root.crt": "CERT", "client.root.key": "KEY", "node.key": "SECRET"}


@pytest.mark.parametrize(
    ("login", "written"),
    [
        (Login(), {"tls_ca": "CA", "tls_cert": "CERT", "tls_key": "KEY"}),
        (Login(user="app"), {"tls_ca": "CA"}),
        (Login(tls_ca="/own"), {"tls_cert": "CERT", "tls_key": "KEY"}),
    ],
)
def test_every_login_gets_the_ca_and_only_root_gets_the_client_certificate(login, written):
    with add_certificate_files_to_login(login, FILES) as completed:
        options = ("tls_ca", "tls_cert", "tls_key")
        paths = {name: Path(path) for name in options if (path := getattr(completed, name)) != getattr(login, name)}
        assert {name: path.read_text() for name, path in paths.items()} == written
        assert {stat.S_IMODE(path.stat().st_mode) for path in paths.values()} == {0o600}
        verified = ("verify-full", "localhost") if "tls_ca" in written else (login.tls_mode, login.tls_name)
        assert (completed.tls_mode, completed.tls_name) == verified
    assert not any(path.exists() for path in paths.values())


@pytest.fixture
def log_in(monkeypatch):
    """Return a function that opens an admin session, and returns its TLS mode. Pods are named after their error."""

    @contextmanager
    def connect(_client, _namespace, target, login, **_how):
        if target.pod != "ok":
            raise SqlError(target.pod, "no")
        yield login.tls_mode

    def open_session(pods, login=None, *, secret=True, insecure=False):
        data = {name: b64encode(text.encode()).decode() for name, text in FILES.items()}
        client = SimpleNamespace(get=lambda *_where: {"data": data} if secret else None)
        names = SimpleNamespace(namespace="db", certificates="kw-certificates")
        targets = [DatabasePod(name, 1, insecure, True, "", None, None, "") for name in pods.split()]
        with login_module.open_admin_session(client, names, targets, login) as tls_mode:
            return tls_mode

    monkeypatch.setattr(login_module, "WireSession", connect)
    return open_session


def test_admin_session_skips_up_to_two_unavailable_pods(log_in):
    assert log_in("connection draining ok")
    for pods, reason in (("connection connection draining ok", "draining"), ("login ok", "login"), ("", "no_pod")):
        with fails_with(reason):
            log_in(pods)


def test_session_uses_the_clusters_certificates_unless_it_has_its_own(log_in):
    assert log_in("ok") == "verify-full"
    assert log_in("ok", Login(tls_cert="/own")) == log_in("ok", insecure=True) == "require"


def test_root_needs_a_password_if_the_secret_with_certificates_is_missing(log_in):
    assert log_in("ok", Login(password="x"), secret=False) == log_in("ok", Login(user="ann"), secret=False) == "require"
    with fails_with("login", "kw-certificates"):
        log_in("ok", secret=False)
