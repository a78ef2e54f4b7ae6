# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Tests of the program in the pods of scheduled backups, with a real database."""

import json
import os
import signal
import socket

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import scheduled
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import psycopg_session
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

pytestmark = pytest.mark.subjects("buckets")


@pytest.fixture
def cluster(alone, monkeypatch):
    """Return the cluster's settings in the pod. The name of its Service resolves to this machine."""
    resolve = socket.getaddrinfo

    def here(host, *where, **how):
        return resolve("127.0.0.1" if str(host).endswith(".svc.lab") else host, *where, **how)

    monkeypatch.setattr(socket, "getaddrinfo", here)
    port = int(alone.cluster.nodes[1].sql.rpartition(":")[2])
    options = {"keep": 1}
    return {"name": "orders", "namespace": "shop", "port": port, "domain": "lab", "secure": False, "options": options}


def test_scheduled_backup_reports_its_result_when_it_ends(cluster, alone, tmp_path, monkeypatch):
    alone.create_database("shop", "things", rows=2)
    for name in ("SETTINGS", "CLAIM", "TERMINATION_LOG"):
        monkeypatch.setattr(scheduled, name, tmp_path / name)
    scheduled.SETTINGS.write_text(json.dumps(cluster))
    scheduled.CLAIM.mkdir()
    assert scheduled.main() == 0
    assert json.loads(scheduled.TERMINATION_LOG.read_text())["rows"] == 2
    scheduled.SETTINGS.write_text(json.dumps({**cluster, "options": {"databases": ["nosuch"]}}))
    assert scheduled.main() == 1
    assert "nosuch" in json.loads(scheduled.TERMINATION_LOG.read_text())["failed"]


def test_scheduled_backup_ends_if_the_server_stops_answering(cluster, alone, monkeypatch):
    """Otherwise the pod would never end, and no later backup would begin."""
    monkeypatch.setattr(scheduled, "STATEMENT_TIMEOUT", 1)
    monkeypatch.setattr(psycopg_session, "_WATCHDOG_MARGIN", 1)
    process = alone.cluster.nodes[1].process
    with scheduled.build_session_opener(cluster)(0, None) as session:
        process.send_signal(signal.SIGSTOP)
        try:
            os.waitpid(process.pid, os.WUNTRACED)  # its threads run on for a moment after the signal
            with pytest.raises(SqlError, match="no answer in time"):
                session.run(Statement(1, "SELECT 1"), None)
        finally:
            process.send_signal(signal.SIGCONT)
