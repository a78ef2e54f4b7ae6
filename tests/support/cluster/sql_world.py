# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A World whose database has databases, users and settings."""

import re
from contextlib import nullcontext

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import sql_objects

from tests.support.cluster.world import World, csv_of


class SqlObjectsWorld(World):
    """A world whose database stores databases and settings."""

    def __init__(self, clock, monkeypatch, users=("existing",)):
        super().__init__(clock)
        monkeypatch.setattr(sql_objects, "open_admin_session", lambda *_where: nullcontext(self))
        self.users = users
        self.databases, self.stored, self.statements = ["defaultdb"], {}, []
        self.retentions = {}  # retention times of time series databases
        self.passwords = {}

    def read_text_rows(self, statement):
        if statement.startswith("SHOW DATABASES"):
            names = {**dict.fromkeys(self.databases, "RELATIONAL"), **dict.fromkeys(self.retentions, "TIME SERIES")}
            return [{"database_name": name, "engine_type": kind, "comment": "NULL"} for name, kind in names.items()]
        if shown := re.match('SHOW CREATE DATABASE "(.*)"', statement):
            return [{"create_statement": f"CREATE TS DATABASE {shown[1]} retentions {self.retentions[shown[1]]}s"}]
        if "system.users" in statement:
            return [{"username": name, "hashedPassword": None} for name in self.users]
        if re.search("kwdb_retention|role_options|^EXPLAIN", statement):
            return []
        if statement == "SHOW ALL CLUSTER SETTINGS":
            return [{"variable": "audit.enabled"}]
        assert "system.settings" in statement
        return [{"name": name, "value": value, "valueType": "b"} for name, value in self.stored.items()]

    def apply_change(self, change):
        self.statements.append(change.statement)
        if change.statement.startswith("CREATE USER"):
            self.users = (*self.users, change.arguments[0])
        if made := re.match('CREATE DATABASE "(.*)"', change.statement):
            self.databases.append(made[1])
        elif put := re.match("SET CLUSTER SETTING (.*) = '(.*)'", change.statement):
            self.stored[put[1]] = put[2]
        elif "PASSWORD" in change.statement:
            self.passwords[change.arguments[0]] = change.arguments[1]
        elif keeps := re.match('ALTER TS DATABASE "(.*)" SET RETENTIONS = (.*)s', change.statement):
            self.retentions[keeps[1]] = int(keeps[2])

    def _answer_sql(self, statement, number):
        if re.search("DATABASE|system.users|role_options|system.settings|kwdb_retention|ALL CLUSTER", statement):
            rows = self.read_text_rows(statement)
            header = list(rows[0]) if rows else ["name", "value", "valueType"]
            return csv_of(" ".join(header), [list(row.values()) for row in rows])
        return super()._answer_sql(statement, number)
