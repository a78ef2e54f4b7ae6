# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The users, databases and other objects that an inventory declares, and the order of their changes. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, replace
from typing import Any, TypeVar

from ..._common.errors import InputError
from . import databases, grants, settings, streams, users, zones
from .change import Change, Row, RunQuery
from .databases import Database
from .grants import Grant
from .missing import refuse_unknown_name
from .settings import Setting
from .streams import Stream
from .users import User
from .zones import Zone

T = TypeVar("T")


@dataclass(frozen=True)
class DeclaredObjects:
    """What an inventory or a task declares inside the database."""

    users: tuple[User, ...] = ()
    databases: tuple[Database, ...] = ()
    grants: tuple[Grant, ...] = ()
    settings: tuple[Setting, ...] = ()
    zones: tuple[Zone, ...] = ()
    streams: tuple[Stream, ...] = ()

    def plan_changes(
        self, run_query: RunQuery, users_to_create: Collection[str] = (), *, open_constraints: tuple[str, ...] = ()
    ) -> list[Change]:
        """Return the changes that bring the database to the declared state, in the order in which to apply them.

        Raise Refusal if one is not possible. Objects are dropped last; users before databases, because their privileges
        on a database must be revoked while it exists. `users_to_create` count as existing: the caller creates them.
        Constraints of zones that begin with one of open_constraints are not tried, because later nodes may meet them.
        """
        refuse_unknown_references(self, run_query, users_to_create)
        setting_changes = settings.plan_setting_changes(self.settings, run_query)
        settings.refuse_values_of_wrong_type(self.settings, setting_changes, run_query)
        tried_zones = [zone.without_constraints(open_constraints) for zone in self.zones]
        zones.refuse_invalid_zones(tried_zones, run_query)
        wanted_databases = [database for database in self.databases if database.present]
        dropped_databases = [database for database in self.databases if not database.present]
        wanted_users = [user for user in self.users if user.present]
        dropped_users = [user for user in self.users if not user.present]
        return [
            *setting_changes,
            *databases.plan_database_changes(wanted_databases, run_query),
            *users.plan_user_changes(wanted_users, run_query),
            *grants.plan_grant_changes(self.grants, run_query),
            *zones.plan_zone_changes(self.zones, run_query),
            *streams.plan_stream_changes(self.streams, run_query),
            *users.plan_user_changes(dropped_users, run_query),
            *databases.plan_database_changes(dropped_databases, run_query),
        ]

    def without_streams_that_lack_tables(self, run_query: RunQuery) -> DeclaredObjects:
        blocked = streams.find_missing_tables_by_stream(self.streams, run_query)
        return replace(self, streams=tuple(stream for stream in self.streams if stream.name not in blocked))

    def with_passwords(self, passwords_by_user: Mapping[str, str]) -> DeclaredObjects:
        """Return a copy in which these users have these passwords. All other users stay as they are."""
        users = (replace(user, password=passwords_by_user.get(user.name, user.password)) for user in self.users)
        return replace(self, users=tuple(users))


def answer_query_as_new_cluster(statement: str) -> list[Row]:
    """Return the rows that a new, empty cluster would return for this query, to plan before the cluster exists."""
    if "system.users" in statement:
        return [{"username": name, "hashedPassword": None} for name in ("admin", "root")]
    if statement.startswith("SHOW DATABASES"):
        names = ("defaultdb", "postgres", "system")
        return [{"database_name": name, "engine_type": "RELATIONAL", "comment": None} for name in names]
    return []


def parse_declared_objects(given: Mapping[str, Any]) -> DeclaredObjects:
    """Parse the options users, databases, grants, settings, zones and streams. Raise InputError if one is not valid."""
    setting_values = given.get("settings") or {}
    if not isinstance(setting_values, Mapping):
        raise InputError("settings", "must be a dictionary of setting names and their values")
    declared = DeclaredObjects(
        _parse_declared_list(given, "users", users.parse_user),
        _parse_declared_list(given, "databases", databases.parse_database),
        _parse_declared_list(given, "grants", grants.parse_grant),
        tuple(settings.parse_setting(name, value, "settings") for name, value in setting_values.items()),
        _parse_declared_list(given, "zones", zones.parse_zone),
        _parse_declared_list(given, "streams", streams.parse_stream),
    )
    _refuse_duplicates("users", [user.name for user in declared.users])
    _refuse_duplicates("databases", [database.name for database in declared.databases])
    _refuse_duplicates("zones", [zone.engine_name for zone in declared.zones])
    _refuse_duplicates("streams", [stream.name for stream in declared.streams])
    secrets = [user.secret_address(given.get("namespace") or "") for user in declared.users if user.present]
    for address, count in Counter(filter(None, secrets)).items():
        if count > 1:
            raise InputError("users", f"{count} users have the Secret {address.lstrip('/')}; give each one its own")
    _refuse_use_of_absent_objects(declared)
    return declared


def _refuse_use_of_absent_objects(declared: DeclaredObjects) -> None:
    """Raise InputError for a declaration that would work only until this run has dropped what it names."""
    dropped = {database.name for database in declared.databases if not database.present}
    dropped_users = {user.name for user in declared.users if not user.present}
    for grant in declared.grants:
        if grant.present and grant.database in dropped:
            raise InputError("grants", f"database {grant.database} is declared absent; remove the grants on it")
        if grant.present and (absent := dropped_users.intersection(grant.roles)):
            raise InputError("grants", f"{min(absent)} is declared absent; remove the grants to it")
    for zone in declared.zones:
        if zone.present and zone.database in dropped:
            raise InputError("zones", f"database {zone.database} is declared absent; remove its zones")
    for user in declared.users:
        if user.present and (absent := dropped_users.intersection(user.member_of or ())):
            raise InputError("users", f"{min(absent)} is declared absent; remove it from member_of of {user.name}")


def _parse_declared_list(given: Mapping[str, Any], option: str, parse_item: Callable[[Any, str], T]) -> tuple[T, ...]:
    items = given.get(option) or ()
    if not isinstance(items, (list, tuple)):
        raise InputError(option, "must be a list of dictionaries")
    return tuple(parse_item(item, f"{option}[{index}]") for index, item in enumerate(items))


def _refuse_duplicates(option: str, names: list[str]) -> None:
    for name, count in Counter(names).items():
        if count > 1:
            raise InputError(option, f"{name} is declared {count} times; keep only one entry")


def refuse_unknown_references(declared: DeclaredObjects, run_query: RunQuery, users_to_create: Collection[str]) -> None:
    """Raise Refusal if a grant, membership or zone names a user or database that neither exists nor will be created."""
    grants = [grant for grant in declared.grants if grant.present]
    wanted_users = [user for user in declared.users if user.present]
    used_roles = [(role, f"grant on database {grant.database}") for grant in grants for role in grant.roles]
    used_roles += [(role, f"member_of of user {user.name}") for user in wanted_users for role in user.member_of or ()]
    if used_roles:
        declared_names = {user.name for user in wanted_users}
        existing = {*users.read_password_hashes(run_query), *users_to_create, *declared_names, "public"}
        for role, location in used_roles:
            refuse_unknown_name("user or role", role, existing, location)
    used_databases = [(grant.database, f"grant to {', '.join(grant.roles)}") for grant in grants]
    zones = [zone for zone in declared.zones if zone.present]
    used_databases += [(zone.database, f"zone of {zone.target_name}") for zone in zones if zone.database]
    if used_databases:
        databases = _list_future_databases(declared, run_query)
        for name, location in used_databases:
            refuse_unknown_name("database", name, databases, location)


def warn_of_unknown_login_databases(declared: DeclaredObjects, run_query: RunQuery) -> list[str]:
    """Return a warning for each login Secret that names a missing database. An application may still create it."""
    logins = [user for user in declared.users if user.present and user.secret and user.database != "defaultdb"]
    databases = _list_future_databases(declared, run_query) if logins else set()
    return [
        f"the Secret of user {user.name} names database {user.database}, which does not exist. "
        "Correct the name, or declare that database."
        for user in logins
        if user.database not in databases
    ]


def _list_future_databases(declared: DeclaredObjects, run_query: RunQuery) -> set[str]:
    """Return the databases that exist or will be created."""
    existing = {row["database_name"] for row in run_query("SHOW DATABASES")}
    return existing | {database.name for database in declared.databases if database.present}
