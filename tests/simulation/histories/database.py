# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The objects inside a simulated database."""

import re

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError

SETTING_TYPES = {"kv.rangefeed.enabled": "b", "server.rest.timeout": "i"}
BOOLEANS = {"true": "true", "0": "false"}


class Database:
    """Users, databases, two settings, how long databases keep deleted rows, and the privilege SELECT in defaultdb.

    The hash of a password is the password after a $. `settings` is shared with the simulated command line.
    """

    def __init__(self, settings):
        self.settings, self.zones = settings, {}
        self.hashes, self.databases, self.tables, self.grants = {"root": None}, ["defaultdb"], [], set()

    def answer(self, query):
        """Return the columns and rows of a query about these objects; None for any other query."""
        if query.startswith(("EXPLAIN", "BEGIN")):
            _refuse_invalid_statement(query)
            return "result", []
        if "system.settings" in query:
            stored = [(name, self.settings.get(name), letter) for name, letter in SETTING_TYPES.items()]
            return "name value valueType", [row for row in stored if row[1] is not None]
        if query == "SHOW ALL CLUSTER SETTINGS":
            return "variable setting_type", list(SETTING_TYPES.items())
        if "raw_config_yaml" in query:
            rows = [(f"DATABASE {name}", f"gc: {{ttlseconds: {seconds}}}") for name, seconds in self.zones.items()]
            return "target raw_config_yaml", rows
        if "system.users" in query:
            return "username hashedPassword", list(self.hashes.items())
        if "role_options" in query:
            return "username option value", []
        if query.startswith("SHOW DATABASES"):
            return "database_name engine_type comment", [(name, "RELATIONAL", None) for name in self.databases]
        if query.startswith("SHOW TABLES"):
            return "table_name", []
        if asked := re.match(r'SHOW GRANTS ON (\w+) .*?(?: FOR "(\w+)")?$', query):
            grants = self.grants | {(table, "root") for table in self.tables}
            rows = [
                ("defaultdb", "public", table, user, "SELECT")
                for table, user in sorted(grants)
                if bool(table) == (asked[1] == "TABLE") and asked[2] in (None, user)
            ]
            return "database_name schema_name table_name grantee privilege_type", rows
        return None

    def read_text_rows(self, query):
        columns, rows = self.answer(query)
        return [dict(zip(columns.split(), row, strict=True)) for row in rows]

    def apply_change(self, change):
        verb, kind = change.statement.split()[:2]
        names = re.findall(r'"(\w+)"', change.statement)
        _refuse_invalid_statement(change.statement)
        if kind == "CLUSTER":
            self._change_setting(*re.match(r"\w+ CLUSTER SETTING (\S+)(?: = '(.*)')?", change.statement).groups())
        elif "CONFIGURE ZONE DISCARD" in change.statement:
            del self.zones[names[0]]
        elif "CONFIGURE ZONE" in change.statement:
            self.zones[names[0]] = int(change.statement.rpartition(" ")[2])
        elif kind == "USER" and verb == "DROP":
            del self.hashes[change.arguments[0]]
        elif kind == "USER":
            self.hashes[change.arguments[0]] = f"${change.arguments[1]}" if change.arguments[1:] else None
        elif kind == "DATABASE":
            (self.databases.append if verb == "CREATE" else self.databases.remove)(names[0])
            self.zones.pop(names[0], None)
        else:
            grants = {(table, names[-1]) for table in [name for name in names if name in self.tables] or [""]}
            self.grants = self.grants | grants if verb == "GRANT" else self.grants - grants

    def _change_setting(self, name, value):
        if value is None:
            del self.settings[name]
        else:
            self.settings[name] = BOOLEANS[value] if SETTING_TYPES[name] == "b" else value


def _refuse_invalid_statement(statement):
    if "'maybe'" in statement:
        raise EngineError("sql", 'could not parse "maybe" as type bool', "kw-0", "sql", "22P02")
    if "constraints" in statement:
        raise EngineError("sql", "constraint matches no existing nodes within the cluster", "kw-0", "sql", "23514")
