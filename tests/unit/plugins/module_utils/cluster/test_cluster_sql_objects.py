# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Databases, users and settings that an inventory declares: whole runs plan them, create them once, and never show passwords."""

from __future__ import annotations

import base64
import re
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import sql_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, Refusal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_db
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import sql_objects as module_of_sql_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import MODULE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.module import Module
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.sql_objects import limit_no_log_to_secrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import Change, Row
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import in_process
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import observed, spec
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Client, Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import KW, context, failure, go
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World, csv_of

ASKED = {"databases": [{"name": "shop"}], "settings": {"audit.enabled": True}}


class SqlObjectsWorld(World):
    """A world whose database stores databases and settings."""

    def __init__(self, clock: Any) -> None:
        super().__init__(clock)
        self.databases, self.stored, self.statements = ["defaultdb"], dict[str, str](), list[str]()
        self.retentions = dict[str, int]()  # retention times of time series databases

    def rows_as_text(self, statement: str) -> list[Row]:
        if statement.startswith("SHOW DATABASES"):
            names = {**dict.fromkeys(self.databases, "RELATIONAL"), **dict.fromkeys(self.retentions, "TIME SERIES")}
            return [{"database_name": name, "engine_type": kind, "comment": "NULL"} for name, kind in names.items()]
        if shown := re.match('SHOW CREATE DATABASE "(.*)"', statement):
            return [{"create_statement": f"CREATE TS DATABASE {shown[1]} retentions {self.retentions[shown[1]]}s"}]
        if "kwdb_retention" in statement:
            return []
        if statement == "SHOW ALL CLUSTER SETTINGS":
            return [{"variable": "audit.enabled"}]
        assert "system.settings" in statement
        return [{"name": name, "value": value, "valueType": "b"} for name, value in self.stored.items()]

    def apply_change(self, change: Change) -> None:
        self.statements.append(change.statement)
        if made := re.match('CREATE DATABASE "(.*)"', change.statement):
            self.databases.append(made[1])
        elif put := re.match("SET CLUSTER SETTING (.*) = '(.*)'", change.statement):
            self.stored[put[1]] = put[2]
        elif keeps := re.match('ALTER TS DATABASE "(.*)" SET RETENTIONS = (.*)s', change.statement):
            self.retentions[keeps[1]] = int(keeps[2])

    def _sql(self, statement: str, number: int) -> str:
        if re.search("DATABASE|system.settings|kwdb_retention|ALL CLUSTER", statement):
            rows = self.rows_as_text(statement)
            header = list(rows[0]) if rows else ["name", "value", "valueType"]
            return csv_of(" ".join(header), [list(row.values()) for row in rows])
        return super()._sql(statement, number)


@pytest.fixture
def world(clock: Clock, monkeypatch: pytest.MonkeyPatch) -> World:
    made = SqlObjectsWorld(clock)
    monkeypatch.setattr(sql_objects, "open_admin_session", lambda *_where: nullcontext(made))
    return made


def test_missing_database_and_setting_are_created_once(world: SqlObjectsWorld) -> None:
    would = go(world, asked=ASKED, check=True)
    assert would["steps"] == ["sql/setting/audit.enabled", "sql/database/shop"] and not world.statements
    assert would["diff"]["after"] == "database/shop: created\nsetting/audit.enabled: true\n"
    result = go(world, asked=ASKED)
    assert result["changed"] and "database shop" in str(result["progress"])
    assert world.statements == ["SET CLUSTER SETTING audit.enabled = 'true'", 'CREATE DATABASE "shop"']
    assert not go(world, asked=ASKED)["changed"] and len(world.statements) == 2


def test_unknown_setting_is_refused_also_in_check_mode(world: SqlObjectsWorld) -> None:
    for check in (True, False):
        with pytest.raises(Refusal, match=r"audit\.enabld"):
            go(world, asked={"settings": {"audit.enabld": True}}, check=check)


def test_error_names_the_sql_change_that_failed(world: SqlObjectsWorld, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail_to_create_database(change: Change) -> None:
        if change.id == "database/shop":
            raise SqlError("resources", "disk full")

    monkeypatch.setattr(world, "apply_change", fail_to_create_database)
    error = failure(go, world, asked=ASKED)
    assert error.msg.startswith("sql/database/shop: disk full") and error.facts["step"] == "sql/database/shop"


def test_sql_change_is_reported_as_remaining_if_the_run_may_only_scale_out(world: SqlObjectsWorld) -> None:
    result = go(world, asked={**ASKED, "operations": ("scale_out",)})
    assert (result["steps"], result["remaining"]) == ([], ["sql/setting/audit.enabled", "sql/database/shop"])


SHORTER = {
    **ASKED,
    "databases": [{"name": "plant", "engine": "time_series", "retentions": "12m"}],
    "confirm": None,
}


def test_shorter_retention_is_refused_without_confirmation(world: SqlObjectsWorld) -> None:
    """The run is refused before any other change, also in check mode."""
    world.retentions = {"plant": 31536000}
    for check in (True, False):
        with pytest.raises(Refusal, match=r"12 minutes .*1 year"):
            go(world, asked=SHORTER, check=check)
    assert not world.statements
    assert go(world, asked={**SHORTER, "confirm": "plant"})["changed"] and world.retentions == {"plant": 720}
    assert not go(world, asked=SHORTER)["changed"]


def test_module_kaiwudb_db_also_refuses_shorter_retention_without_confirmation(
    world: SqlObjectsWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    world.retentions, world.pod = {"plant": 31536000}, "kw-0"  # type: ignore[attr-defined]
    monkeypatch.setattr(module_of_sql_objects, "open_admin_session", lambda *_where: nullcontext(world))
    monkeypatch.setattr(module_of_sql_objects, "list_running_pods", lambda *_where, **_how: [])
    monkeypatch.setattr(module_of_sql_objects, "Client", lambda _connection: SimpleNamespace(server="https://fake"))
    monkeypatch.setattr(module_of_sql_objects, "connection_options_of", lambda _module: None)
    asked = {**KW, "db": "plant", "engine": "time_series", "retentions": "12m"}
    refused = in_process.run_in_process(kaiwudb_db.MODULE, asked, print)
    assert refused["failed"] and refused["reason"] == "invalid_option" and "'plant'" in refused["msg"]
    confirmed = in_process.run_in_process(kaiwudb_db.MODULE, {**asked, "confirm": "plant"}, print)
    assert confirmed["changed"] and world.retentions == {"plant": 720}


def test_shorter_retention_needs_no_confirmation_if_the_run_may_only_scale_out(world: SqlObjectsWorld) -> None:
    world.retentions = {"plant": 31536000}
    result = go(world, asked={**SHORTER, "operations": ("scale_out",)})
    assert "sql/database/plant/retentions" in result["remaining"]


def test_insecure_cluster_refuses_a_user_with_a_password(world: SqlObjectsWorld) -> None:
    with pytest.raises(InputError, match="insecure"):
        go(world, asked={"users": [{"name": "report", "password": "s3cret"}]})


@pytest.mark.parametrize(
    ("password", "problem"), [("S3cret!", ""), ("x" * 73, "72 bytes"), ("", "no key"), (None, "no key")]
)
def test_user_password_is_read_from_a_secret_and_checked(clock: Clock, password: str | None, problem: str) -> None:
    asked = {"security": "generated", "users": [{"name": "plant", "password_secret": "logins/password"}]}
    client = Client(clock)
    if password is not None:
        data = {"password": base64.b64encode(password.encode()).decode()}
        client.put({"kind": "Secret", "metadata": {"name": "logins"}, "data": data})
    ctx = context(client, observed(), spec(**asked))
    if problem:
        assert problem in failure(sql_objects.list_sql_changes, ctx).msg
    else:
        (change,) = sql_objects.list_sql_changes(ctx)
        assert (change.title, change.diff["user/plant password"]) == ("create user plant", (None, "(set)"))


def test_module_result_masks_passwords_but_not_user_names_or_plain_settings() -> None:
    """Ansible would otherwise hide every text in an option that has no_log."""

    def return_message_with_secrets(module: AnsibleModule, _call: ModuleCall) -> dict[str, Any]:
        limit_no_log_to_secrets(module)
        return {"msg": "report and app join readers; s3cret geheim 4f1c pr0xy true UTC {password: in a text}"}

    arguments = {
        "name": "kw", "namespace": "db",
        "users": [{"name": "report", "member_of": ["readers"], "password": "s3cret", "pasword": "geheim"}, "app", "{password: in a text}"],
        "settings": {"cluster.secret": "4f1c", "audit.enabled": "true"}, "env": {"PROXY_PASSWORD": "pr0xy", "TZ": "UTC"},
    }  # fmt: skip
    result = in_process.run_in_process(Module(MODULE.arguments, return_message_with_secrets), arguments, print)
    assert result["msg"] == "report and app join readers; ******** ******** ******** ******** true UTC ********"
    assert not any(secret in str(result) for secret in ("s3cret", "geheim", "4f1c", "pr0xy"))


def test_plan_says_that_a_stream_waits_for_missing_tables() -> None:
    query = "SELECT first(ts) AS ts, last(ts) AS until, device AS device FROM plant.m GROUP BY device, time_bucket(ts, '1h')"
    wanted = spec(streams=[{"name": "hourly", "table": "history.hourly", "query": query}])
    ctx = context(None, observed(), wanted)
    (warning,) = sql_objects.warn_of_waiting_streams(ctx)
    assert "history.hourly, plant.m" in warning
    assert sql_objects.list_sql_changes(ctx) == []
