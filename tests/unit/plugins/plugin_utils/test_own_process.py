# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A module in a process of its own runs from a zip file of Python files, and still has what it needs of other files."""

import json
import socket

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing

from tests.support.ansible_playbook import run_playbook

PACKER = """#!/usr/bin/python
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing
AnsibleModule({}).exit_json(msg=packing.hash_collection_code())
"""


def run_task(folder, task):
    (folder / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    done = run_playbook(folder, "-v", "play.yml", ANSIBLE_ASYNC_DIR=str(folder))
    assert done.returncode == 0, done.stdout
    return done.stdout


@pytest.mark.exhaustive
def test_backup_pods_get_the_same_program(tmp_path):
    (tmp_path / "library").mkdir()
    (tmp_path / "library/pack.py").write_text(PACKER)
    assert packing.hash_collection_code() in run_task(tmp_path, {"pack": {}})


@pytest.mark.exhaustive
def test_page_is_rendered(tmp_path):
    page = tmp_path / "page.html"
    with socket.socket() as closed_port:
        closed_port.bind(("127.0.0.1", 0))
        connection = {"host": f"http://127.0.0.1:{closed_port.getsockname()[1]}", "api_key": "a-token"}
        arguments = {"clusters": [{"name": "kw", "namespace": "db"}], "dest": str(page), **connection}
        run_task(tmp_path, {"kaiwudb.kubernetes.kaiwudb_live_page": arguments, "async": 100, "poll": 1})
    assert "<title>kw · KaiwuDB</title>" in page.read_text(encoding="utf-8")
