# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Refuses declarations that name an unknown user, role or database, before anything is changed. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t
from collections.abc import Collection
from difflib import get_close_matches

from ..._common.errors import Refusal
from . import users

if t.TYPE_CHECKING:
    from .change import RunQuery
    from .declared import DeclaredObjects


def refuse_unknown_name(kind: str, name: str, existing: Collection[object], location: str) -> None:
    """Raise Refusal if C(name) is not among the C(existing) names, and suggest similar ones.

    The message begins with C(location), the declaration that has the name. C(kind) is a word such as C(database).
    """
    if name in existing:
        return
    names = sorted(map(str, existing))
    candidates = get_close_matches(name, names, cutoff=0.7) or names
    more = f" and {len(candidates) - 10} more" if candidates[10:] else ""
    remedy = f"Correct the name. Existing names: {', '.join(candidates[:10]) or 'none'}{more}."
    raise Refusal(f"{location}: {kind} {name} does not exist", "not_found", remedy, resumable=False)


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
