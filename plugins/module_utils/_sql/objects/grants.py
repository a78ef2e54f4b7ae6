# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Privileges of users and roles on databases and tables. Pure.

A grant on a database applies only to tables that are created after it. So grants on the database and on its existing tables are compared separately, and by
default both are wanted.
"""

from __future__ import annotations

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._common.wording import pluralize
from .change import Change, Row, RunQuery, quote_identifier
from .entry import OptionReader
from .missing import refuse_unknown_name

OPTIONS = ("roles", "database", "privs", "type", "objs", "state", "exclusive")
PRIVILEGES = ("CREATE", "DROP", "GRANT", "SELECT", "INSERT", "DELETE", "UPDATE", "ZONECONFIG", "EXECUTE")
_MAX_TABLES = 100  # in one statement, because the engine changes the schema of each
Place = tuple[str, ...]  # (database,) or (database, schema, table)
Privileges = dict[Place, dict[str, set[str]]]  # of each user and role


@dataclass(frozen=True)
class Grant:
    """A declared grant: privileges of some users or roles in one database."""

    roles: tuple[str, ...]
    database: str
    privileges: frozenset[str]  # all of `PRIVILEGES` instead of ALL
    on_database: bool = True  # whether they are wanted for new tables
    tables: tuple[tuple[str, str], ...] | None = None  # existing tables as (schema, name); None: all in public
    present: bool = True
    exclusive: bool = False  # whether all other privileges there are revoked


def parse_grant(given: Any, location: str = "") -> Grant:
    """Parse the declaration of privileges. Raise InputError if a value is not valid."""
    entry = OptionReader(given, location, OPTIONS)
    roles = tuple(entry.parse_user_name("roles", role) for role in entry.get_text_list("roles") or ())
    if not roles:
        raise entry.build_input_error("roles", "must be given: names of users or roles")
    if not {"root", "admin"}.isdisjoint(roles):
        raise entry.build_input_error("roles", "root and admin already have all privileges; leave them out")
    privileges = frozenset(privilege.upper() for privilege in entry.get_text_list("privs") or ())
    if not privileges or not privileges <= {"ALL", *PRIVILEGES}:
        typed = ", ".join(sorted(privileges)) or "an empty list"
        raise entry.build_input_error("privs", f"{typed} is not allowed; use ALL, or some of {', '.join(PRIVILEGES)}")
    kind, table_names = entry.get_choice("type", ("both", "database", "table")), entry.get_text_list("objs")
    if table_names is not None and kind == "database":
        raise entry.build_input_error(
            "objs", "lists tables, but type=database does not apply to tables; use type=table"
        )
    tables = None if table_names is None else tuple(_parse_schema_and_table(entry, name) for name in table_names)
    return Grant(
        roles,
        entry.get_required_name("database"),
        frozenset(PRIVILEGES) if "ALL" in privileges else privileges,
        kind != "table" and table_names is None,
        () if kind == "database" else tables,
        entry.is_declared_present(),
        entry.get_boolean("exclusive"),
    )


def _parse_schema_and_table(entry: OptionReader, text: str) -> tuple[str, str]:
    """Split `SCHEMA.TABLE` into its two names. The default schema is `public`."""
    schema, dot, name = text.partition(".")
    return entry.validate_name("objs", schema if dot else "public"), entry.validate_name("objs", name if dot else text)


def plan_grant_changes(desired: Sequence[Grant], run_query: RunQuery) -> list[Change]:
    """Return the changes that these grants need. Raise Refusal if a named table does not exist in an existing database.

    The tables of a database that does not exist yet are not checked.
    """
    if not desired:
        return []
    existing = {row["database_name"] for row in run_query("SHOW DATABASES")}
    current: Privileges = {}
    for name in dict.fromkeys(grant.database for grant in desired if grant.database in existing):
        database = quote_identifier(name)
        rows = run_query(f"SHOW GRANTS ON DATABASE {database}")  # each grant is listed once for every schema
        found: list[tuple[Place, Row]] = [((name,), row) for row in rows if row["schema_name"] == "public"]
        for schema in _list_schemas([grant for grant in desired if grant.database == name]):
            prefix = database if schema == "public" else quote_identifier(name, schema)
            rows = run_query(f"SHOW GRANTS ON TABLE {prefix}.*")
            found += [((name, row["schema_name"], row["table_name"]), row) for row in rows]
        for place, row in found:
            privilege = row["privilege_type"]
            held = current.setdefault(place, {}).setdefault(row["grantee"], set())
            held.update(PRIVILEGES if privilege == "ALL" else [privilege])
    for grant in desired:
        if grant.present and grant.database in existing:
            for table in grant.tables or ():
                names = {".".join(known[1:]) for known in _list_tables_of_database(current, grant.database)}
                refuse_unknown_name("table", ".".join(table), names, f"grant on database {grant.database}")
    return _plan_differences(_merge_grants(desired, current), current)


def _list_schemas(grants: Sequence[Grant]) -> list[str]:
    named = {schema for grant in grants for schema, _table in grant.tables or ()}
    return sorted(named | {"public" for grant in grants if grant.tables is None})


def _list_tables_of_database(current: Privileges, database: str) -> list[Place]:
    return sorted(place for place in current if place[0] == database and len(place) > 1)


def _list_places(grant: Grant, current: Privileges) -> list[Place]:
    database: list[Place] = [(grant.database,)] if grant.on_database else []
    if grant.tables is None:
        return database + [place for place in _list_tables_of_database(current, grant.database) if place[1] == "public"]
    return database + [(grant.database, *table) for table in grant.tables]


def _merge_grants(desired: Sequence[Grant], current: Privileges) -> dict[tuple[str, Place], set[str]]:
    """Return the final privileges of each role in each place that a grant names. A later grant overrides earlier ones."""
    wanted: dict[tuple[str, Place], set[str]] = {}
    for grant in desired:
        for role, place in itertools.product(grant.roles, _list_places(grant, current)):
            held = wanted.setdefault((role, place), set(current.get(place, {}).get(role, ())))
            if grant.present and grant.exclusive:
                held.clear()
            if grant.present:
                held |= grant.privileges
            else:
                held -= grant.privileges
    return wanted


def _plan_differences(wanted: Mapping[tuple[str, Place], set[str]], current: Privileges) -> list[Change]:
    """Return the GRANT and REVOKE changes. Tables of one database that need the same change share a statement."""
    places_by_change: dict[tuple[str, tuple[str, ...], str, str, bool], list[Place]] = {}
    for (role, place), privileges in wanted.items():
        held = current.get(place, {}).get(role, set())
        for verb, words in (("GRANT", privileges - held), ("REVOKE", held - privileges)):
            if words:
                ordered = tuple(word for word in PRIVILEGES if word in words)
                places_by_change.setdefault((verb, ordered, role, place[0], len(place) > 1), []).append(place)
    return [
        _build_grant_or_revoke(verb, words, role, places[first : first + _MAX_TABLES])
        for (verb, words, role, _database, _is_table), places in places_by_change.items()
        for first in range(0, len(places), _MAX_TABLES)
    ]


def _build_grant_or_revoke(verb: str, privileges: tuple[str, ...], role: str, places: Sequence[Place]) -> Change:
    first, kind = ".".join(places[0]), "table" if len(places[0]) > 1 else "database"
    shown = f"{pluralize(len(places), kind)} of {places[0][0]}" if len(places) > 1 else f"{kind} {first}"
    target = f"{kind.upper()} {', '.join(quote_identifier(*place) for place in places)}"
    listed = "ALL" if len(privileges) == len(PRIVILEGES) else ", ".join(privileges)
    is_grant = verb == "GRANT"
    return Change(
        f"grant/{role}/{first}/{verb.lower()}/{listed.replace(', ', '-').lower()}",
        f"{role} {'gets' if is_grant else 'loses'} {listed} on {shown}",
        f"{verb} {listed} ON {target} {'TO' if is_grant else 'FROM'} {quote_identifier(role)}",
        diff={f"grant/{role} {listed} on {shown}": (None, "granted") if is_grant else ("granted", None)},
    )
