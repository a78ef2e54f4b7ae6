# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Random values for every option of every module are accepted, or refused with the option's name. No request is sent, because there is no kubeconfig."""

import random
from importlib import import_module
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils import _modules
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.connection_options import AUTH_ARGS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import backups, kaiwudb_host_storage
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import in_process
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.typed_arguments import (
    explain_invalid_values,
    normalize_arguments,
)

from tests.support.typed import NONSENSE

MODULES = {
    path.stem: import_module(f"{_modules.__name__}.{path.stem}").MODULE
    for path in sorted(Path(str(_modules.__file__)).parent.glob("kaiwudb_*.py"))
}
# Required options of each module, so that only the option under test can be invalid.
REQUIRED_OPTIONS = {
    "kaiwudb_cluster": {"image": "kwdb/kwdb:3.2.1", "security": "insecure"},
    "kaiwudb_db": {"db": "shop"},
    "kaiwudb_live_page": {"clusters": [{"name": "kw", "namespace": "db"}]},
    "kaiwudb_node_decommission": {"node": "0"},
    "kaiwudb_node_maintenance": {"kubernetes_node": "w1", "state": "ready"},
    "kaiwudb_node_replace": {"node": "0"},
    "kaiwudb_privs": {"database": "shop", "roles": ["a"], "privs": ["SELECT"]},
    "kaiwudb_setting": {"setting": "a.b", "value": "1"},
    "kaiwudb_sql": {"query": "SELECT 1"},
    "kaiwudb_stream": {"stream": "hourly", "table": "a.b", "query": "SELECT first(ts) FROM a.c"},
    "kaiwudb_user": {"user": "ann"},
    "kaiwudb_zone": {"database": "shop", "num_replicas": 3},
}
# Failures that are not about an option: there is no kubeconfig and no backup.
UNRELATED_REASONS = ("api_configinvalid", "not_found")
# Messages without the option: the first one names the setting, and Ansible does not name a list of dictionaries.
NOT_NAMED_IN_MESSAGE = (("kaiwudb_setting", "value"), ("kaiwudb_live_page", "clusters"))
ENDLESS = (float("inf"), 10**400, "9" * 5000)  # Ansible's own check of numbers fails with them
ALL = [
    (name, option, value)
    for name, module in MODULES.items()
    for option, kind in module.arguments.items()
    for value in NONSENSE
    if option not in AUTH_ARGS and not (kind.get("type") == "int" and value in ENDLESS)
]


@pytest.fixture(autouse=True)
def without_kubernetes(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    for name in ("K8S_AUTH_KUBECONFIG", "K8S_AUTH_HOST", "KUBERNETES_SERVICE_HOST"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(kaiwudb_host_storage, "prepare_disk", lambda *_asked: {"warnings": []})


def run_module_with(name, option, value):
    module = MODULES[name]
    base = {"name": "kw", "namespace": "db", "location": "backups", "dest": "file"} | REQUIRED_OPTIONS.get(name, {})
    given = {key: each for key, each in base.items() if key in module.arguments} | {option: value}
    arguments = normalize_arguments(module.arguments, given)
    if said := explain_invalid_values(module.arguments, arguments, {}):
        return {"failed": True, "msg": said[0]}
    return in_process.run_in_process(module, arguments | {"_ansible_check_mode": True}, lambda _line: None)


@pytest.mark.parametrize(
    "given", [random.Random(1).sample(ALL, 300), pytest.param(ALL, marks=pytest.mark.thorough)], ids=["some", "all"]
)
@pytest.mark.subjects("inputs")
def test_every_module_names_the_option_when_it_refuses_a_random_value(given):
    for name, option, value in given:
        found = run_module_with(name, option, value)
        hidden = MODULES[name].arguments[option].get("no_log")  # also in the message
        if found.get("failed") and found.get("reason") not in UNRELATED_REASONS:
            named = option in found["msg"] or (name, option) in NOT_NAMED_IN_MESSAGE
            assert named or hidden, (name, option, value, found["msg"][:500])


@pytest.mark.parametrize(("text", "env"), [(" ", None), ('{"env": {"NO_PROXY": "store"}}', {"NO_PROXY": "store"})])
def test_rebuild_takes_its_backup_options_as_text(monkeypatch, text, env):
    build_task = Mock(side_effect=TaskError("no backup", "not_found"))
    monkeypatch.setattr(backups, "build_backup_task", build_task)
    run_module_with("kaiwudb_rebuild", "backup_options", text)
    assert build_task.call_args.args[2].worker_env == env
