# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The log of -vvv: its lines, its ways to the user, and that no error is dropped without it."""

import ast
import json
import queue
import re
import subprocess
import sys

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import log, log_subjects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError, suppress_http_status

from tests import REPO

NO_ERRORS = ("SystemExit", "CallTimeOver", "ImportError", "WebSocketTimeoutException", "ExtensionNotFound")
PARSERS = ("values.py", "quantities.py", "masking.py", "proxies.py")  # they try which form a text has


def is_silent(handler):
    """Return whether an `except` neither ends by raising, nor logs its error, nor passes it on."""
    if isinstance(handler.body[-1], ast.Raise) or ast.unparse(handler.type).endswith(NO_ERRORS):
        return False
    nodes = set(ast.walk(handler))
    for node in ast.walk(handler):
        if isinstance(node, (ast.If, ast.Compare, ast.Raise)):
            nodes -= set(ast.walk(getattr(node, "test", node)))
    names = {node.id for node in nodes if isinstance(node, ast.Name)}
    return names.isdisjoint({handler.name, "log_ignored_error", "log_retry"})


def test_no_error_is_dropped_without_the_log():
    silent = set()
    for path in (REPO / "plugins").rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        handlers = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.ExceptHandler)]
        if any(map(is_silent, handlers)) or re.search(r"contextlib.*\bsuppress\b", source):
            silent.add(path.name)
    assert silent == {*PARSERS, "log.py"}, "use suppress, log_ignored_error or log_retry of _common/log.py"


@pytest.mark.parametrize("ignore", [lambda: log.suppress(KubeError), lambda: suppress_http_status(422)])
def test_slow_request_is_logged_before_its_end_and_its_error_without_message(monkeypatch, ignore):
    monkeypatch.setattr(log, "SLOW_SECONDS", 0)
    lines = queue.Queue()
    with log.send_log_to(lines.put), ignore(), log.LoggedRequest("get pod"):
        assert lines.get(timeout=30)[13:] == "get pod: still running"
        raise KubeError(422, "Invalid", "s3cret")
    assert re.fullmatch(r"\S+ get pod: KubeError 422 Invalid \(\d+ ms\)", lines.get_nowait())
    assert re.fullmatch(r"\S+ ignored KubeError 422 Invalid in test_slow\w+ \(test_log.py:\d+\)", lines.get_nowait())
    assert not log.is_log_on()


@pytest.mark.parametrize(("statement", "kind"), [
    ("alter\nuser s3cret WITH PASSWORD 's3cret'", "ALTER USER"),
    ("SELECT value FROM system.settings WHERE name = 's3cret'", "SELECT FROM system.settings"),
    ("SELECT ' FROM system.s3cret'", "SELECT"),
    ("BEGIN READ ONLY; SHOW USERS", "BEGIN READ ONLY; SHOW USERS"),
    ("-- s3cret\n/* drop\ns3cret */ insert into s3cret", "INSERT"),
    ("selects3cret", "other statement"),
])  # fmt: skip
def test_only_known_words_of_a_command_are_logged(statement, kind):
    command = ["timeout", "-s", "KILL", "9", "/bin/kwbase", "sql", "--user=s3cret", f"--execute={statement}"]
    assert log_subjects.describe_command(command) == f"kwbase sql [{kind}]"


CRASHING_MODULE = """
import sys
from ansible.module_utils.basic import AnsibleModule
from plugins.module_utils._common.log import LOGGER
from plugins.module_utils._modules.module import Module
AnsibleModule.log = lambda _module, line: print(line, file=sys.stderr)
Module({}, lambda *_: [LOGGER.debug("%d", 1 // number) for number in range(3000, -1, -1)]).main()
"""


def test_module_that_crashes_returns_its_last_lines_and_has_written_all_to_the_system_log(monkeypatch):
    monkeypatch.setenv("KAIWUDB_LOG", "1")
    command = [sys.executable, "-c", CRASHING_MODULE]
    done = subprocess.run(command, input=b'{"ANSIBLE_MODULE_ARGS": {}}', cwd=REPO, capture_output=True, check=False)
    lines = json.loads(done.stdout)["kaiwudb_log"]
    assert (len(lines), lines[-1][13:]) == (2000, "1")
    assert done.stderr.count(b"<> ") == 3000
