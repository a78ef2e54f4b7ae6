# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Answers of KWDB 3.2.1 about its users, databases and other objects, and plans against them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import databases, declared
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import Change, Row

GRANT = {"roles": "app", "database": "shop", "privs": "SELECT"}
# Of "correct horse", as ALTER USER stored it.
HASH = "$2a$10$ABCDEFGHIJKLMNOPQRSTUuZsZrb8lLFMkbYUFM1ZhEMT.NL7P.4Fu"
Answers = Mapping[str, "list[Row]"]


def parse_table(text: str) -> list[Row]:
    """Parse rows from the output of the command line, with | between values and - for NULL."""
    head, *lines = [[cell.strip() for cell in line.split("|")] for line in text.strip().splitlines()]
    return [{name: None if cell == "-" else cell for name, cell in zip(head, line, strict=True)} for line in lines]


LIVE: Answers = {
    'SELECT username, "hashedPassword" FROM system.users': [
        *parse_table("username | hashedPassword\nadmin | -\nroot | -\nreaders | -\nboss | -"),
        {"username": "app", "hashedPassword": HASH},
    ],
    "SELECT username, option, value FROM system.role_options": parse_table(
        "username | option | value\nreaders | NOLOGIN | -\napp | VALID UNTIL | 2030-01-01 00:00:00+00:00\napp | CREATEROLE | -"
    ),
    "SHOW GRANTS ON ROLE": parse_table("role_name | member | is_admin\nadmin | root | true\nreaders | app | false"),
    "SHOW DATABASES": parse_table(
        "database_name | engine_type\ndefaultdb | RELATIONAL\nmy-shop | RELATIONAL\nplant | TIME SERIES\nshop | RELATIONAL"
    ),
    "SHOW DATABASES WITH COMMENT": parse_table(
        "database_name | engine_type | comment\ndefaultdb | RELATIONAL | -\nplant | TIME SERIES | -\nshop | RELATIONAL | wares"
    ),
    'SHOW CREATE DATABASE "plant"': [
        {
            "database_name": "plant",
            "create_statement": "CREATE TS DATABASE plant\n\t retentions 864000s \n\t partition interval 10d ",
        }
    ],
    databases.TABLE_RETENTIONS_QUERY: parse_table(
        """database_name | schema_name | name | lifetime | retentions
        plant | public | meters | 864000 | -
        plant | public | states | 2592000 | 30d
        plant | public | alarms | 864000 | 10d
        other | public | meters | 864000 | -"""
    ),
    'SHOW TABLES FROM "shop"': parse_table("table_name\norders\nwares"),
    'SHOW TABLES FROM "defaultdb"': [],
    'SHOW GRANTS ON DATABASE "shop"': parse_table(
        """database_name | schema_name | grantee | privilege_type
        shop | information_schema | admin | ALL
        shop | information_schema | app | SELECT
        shop | pg_catalog | app | SELECT
        shop | public | admin | ALL
        shop | public | app | SELECT
        shop | archive | app | INSERT
        shop | public | boss | ALL"""
    ),
    'SHOW GRANTS ON TABLE "shop".*': parse_table(
        """database_name | schema_name | table_name | grantee | privilege_type
        shop | public | orders | admin | ALL
        shop | public | wares | admin | ALL
        shop | public | wares | app | SELECT
        shop | public | wares | boss | ALL
        shop | public | orders | boss | ALL"""
    ),
    'SHOW GRANTS ON DATABASE "defaultdb", "my-shop", "plant", "shop" FOR "app"': parse_table(
        "database_name | schema_name | grantee | privilege_type\nshop | pg_catalog | app | SELECT\nshop | public | app | SELECT"
    ),
    'SHOW GRANTS ON TABLE "defaultdb".*, "my-shop".*, "plant".*, "shop".* FOR "app"': parse_table(
        "database_name | schema_name | table_name | grantee | privilege_type\nshop | public | wares | app | SELECT"
    ),
    'SELECT name, value, "valueType" FROM system.settings': parse_table(
        """name | value | valueType
        server.time_until_store_dead | 45m0s | d
        kv.snapshot_rebalance.max_rate | 16777216 | z
        sql.defaults.vectorize | 1 | e
        audit.enabled | true | b
        kv.raft.max_size | -16000000 | z
        kv.load.factor | 0.50 | f
        cluster.secret | 4f1c | s"""
    ),
    "SHOW ALL CLUSTER SETTINGS": parse_table(
        """variable | value
        server.time_until_store_dead | 45m0s
        cluster.secret | -
        sql.defaults.vectorize | auto
        audit.enabled | true
        new.one | 1"""
    ),
    "SHOW CLUSTER SETTING sql.defaults.vectorize": parse_table("sql.defaults.vectorize\nauto"),
    "SELECT target, raw_config_yaml FROM kwdb_internal.zones": [
        {
            "target": "RANGE default",
            "raw_config_yaml": "range_min_bytes: 134217728\ngc:\n  ttlseconds: 90000\nnum_replicas: 3\nconstraints: []\n",
        },
        {
            "target": 'DATABASE "my-shop"',
            "raw_config_yaml": "range_min_bytes: null\ngc: null\nnum_replicas: 5\nconstraints: [+region=east]\n",
        },
        {
            "target": "TABLE shop.public.orders",
            "raw_config_yaml": "gc:\n  ttlseconds: 600\nnum_replicas: null\nconstraints: []\n",
        },
    ],
}


def plan_changes(
    answers: Answers | None = None, *, refusal: str = "", open_constraints: tuple[str, ...] = (), **options: Any
) -> list[Change]:
    """Return the changes for these options of an inventory.

    `answers` replaces recorded answers, by query. `refusal` is the error of the database for every trial.
    """
    recorded = {**LIVE, **(answers or {})}

    def run_query(statement: str) -> list[Row]:
        is_trial = statement.startswith(("EXPLAIN", "BEGIN"))
        if is_trial and refusal:
            raise EngineError("sql", f"{refusal} in {statement}", "kw-0", "sql", "23514")
        return [] if is_trial else recorded[statement]

    return declared.parse_declared_objects(options).plan_changes(run_query, open_constraints=open_constraints)


def plan_statements(answers: Answers | None = None, **options: Any) -> list[str]:
    return [change.statement for change in plan_changes(answers, **options)]
