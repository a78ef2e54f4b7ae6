# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The program in the pods of scheduled backups: its runs, its termination message, and stopping the proxy of a
service mesh.
"""

import json
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import options as backup_options
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import scheduled
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.backup.factories import HOUR, create_backup
from tests.support.failures import fails_with

SETTINGS = {"name": "orders", "namespace": "shop", "domain": "lab", "options": {}}


@pytest.mark.parametrize("backup_count", [1, 2])
def test_run_that_completes_an_interrupted_backup_also_makes_a_new_one(directory, monkeypatch, backup_count):
    first, new = (create_backup(directory, int(time.time() / HOUR) + 1 - age) for age in (1, 0))
    results = [run.BackupResult(first, backup_count == 2, ["a"], ["damaged"]), run.BackupResult(new, False, ["b"], [])]
    monkeypatch.setattr(run, "make_backup", make_backup := Mock(side_effect=results))
    monkeypatch.setattr(scheduled, "CA_FILE", Path(__file__))
    lines = list[str]()
    report = scheduled.make_scheduled_backup(SETTINGS | {"options": {"location": directory.url}}, lines.append)
    name = results[backup_count - 1].backup.name
    assert {"name": name, "removed": backup_count}.items() <= report.items()
    assert report.keys().isdisjoint(("databases", "tables"))
    assert len(lines) == backup_count and lines[-1] == "damaged"
    assert make_backup.call_args.args[2].s3["s3_ca_cert"] == __file__


@pytest.mark.parametrize(("entry", "checked_time"), [("1970-01-01T00:01:00Z", 60), ("", 0)])
def test_scheduled_backup_reads_up_to_which_start_the_logs_are_checked(directory, monkeypatch, entry, checked_time):
    journal = Path(directory.url) / ".journal"
    journal.mkdir(parents=True)
    (journal / "starts-checked-until").write_text(entry)
    monkeypatch.setattr(scheduled, "JOURNAL", journal)
    result = run.BackupResult(create_backup(directory, 1), False, [], [])
    monkeypatch.setattr(run, "make_backup", make_backup := Mock(return_value=result))
    scheduled.make_scheduled_backup(SETTINGS | {"options": {"location": directory.url}}, print)
    assert make_backup.call_args.kwargs["check_logs"]().checked_time == checked_time


def test_program_of_a_scheduled_backup_names_the_claim_if_it_cannot_write_to_its_volume(tmp_path, monkeypatch):
    """The pod does not know the variable in which the user named the claim."""
    monkeypatch.setattr(scheduled, "CLAIM", tmp_path)
    monkeypatch.setattr(scheduled.os, "access", lambda *_what: False)
    with fails_with("destination", "PersistentVolumeClaim night"):
        scheduled.make_scheduled_backup(SETTINGS | {"claim": "night"}, print)


@pytest.mark.parametrize(
    ("error", "length"),
    [("x" * 3969, 3969), ("x" * 3970, 1000), ("订" * 1300, 1300), ("订" * 2000, 1000)],
    ids=["fits", "long", "Chinese fits", "Chinese long"],
)
def test_long_error_is_shortened_to_fit_into_the_termination_message(error, length):
    message = scheduled.format_termination_message({"failed": error, "reason": "sql"})
    assert json.loads(message) == {"failed": error[:length], "reason": "sql"} and len(message.encode()) <= 4000


def test_connection_of_a_scheduled_backup_pod_to_its_mesh_proxy_has_a_timeout_and_is_closed(monkeypatch):
    monkeypatch.setattr(scheduled, "HTTPConnection", connect := Mock())
    scheduled.end_meshes([(1, "/quit")])
    assert connect.call_args.kwargs["timeout"] and connect.return_value.close.called


@pytest.mark.parametrize("status", [200, 500])
def test_service_mesh_proxy_is_stopped_after_the_backup(status):
    requested = []

    class Proxy(BaseHTTPRequestHandler):
        def do_POST(self):  # pylint: disable=invalid-name
            requested.append(self.path)
            self.send_response(status)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        Thread(target=proxy.handle_request, daemon=True).start()
        scheduled.end_meshes([(proxy.server_port, "/quitquitquit")])
    assert requested == ["/quitquitquit"]
    scheduled.end_meshes([(proxy.server_port, "/quitquitquit")])  # the proxy has stopped: no error


@pytest.mark.parametrize(("own", "bundle"), [({}, "/etc/roots.pem"), ({"AWS_CA_BUNDLE": "/mine.pem"}, "/mine.pem")])
def test_pod_uses_its_own_endpoint_and_the_authorities_of_its_image(tmp_path, monkeypatch, own, bundle):
    options = {"s3_endpoint": "https://public.example", "env": {"AWS_ENDPOINT_URL_S3": "https://inner.example"} | own}
    (tmp_path / "settings").write_text(json.dumps(SETTINGS | {"options": options}))
    monkeypatch.setattr(scheduled, "SETTINGS", tmp_path / "settings")
    monkeypatch.setattr(scheduled, "TERMINATION_LOG", tmp_path / "log")
    monkeypatch.setattr(scheduled.os, "environ", {})
    monkeypatch.setattr(scheduled.signal, "signal", Mock())
    monkeypatch.setattr(scheduled.ssl, "get_default_verify_paths", lambda: Mock(cafile="/etc/roots.pem"))
    monkeypatch.setattr(
        backup_options, "open_destination", opened := Mock(side_effect=TaskError("closed", "destination"))
    )
    assert scheduled.main() == 1
    assert opened.call_args.args[0]["s3_endpoint"] == "https://inner.example"
    assert scheduled.os.environ["AWS_CA_BUNDLE"] == bundle
